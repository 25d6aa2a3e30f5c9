// Runs the Dart SDK's rider, compiled to JavaScript, in Chromium.
import { launch } from '../browser.mjs'
import { pathOf } from '../ride/riders.mjs'
import { drive, serve } from './app.mjs'

export const serveEmptyPage = (t) => serve(t, (_, response) => response.end('<!doctype html>'))

export async function newContext(t) {
  const browser = await launch()
  t.after(() => browser.close())
  return browser.newContext()
}

// launchIn starts the app in a page that is already at its origin.
export async function launchIn(page, url) {
  await page.addScriptTag({ path: pathOf('bin/dart/page.js') })
  const app = drive((action, text = '') => page.evaluate((order) => globalThis.answer(...order), [action, text]))
  await app.do('start', url)
  return app
}

// An admin who uses the console in a browser, and the calls for what other users do meanwhile.
import assert from 'node:assert/strict'
import { launch } from './browser.mjs'

const patience = 60_000 // for a slow, loaded machine

// call makes an HTTP call as a user of a node for development, and returns the answer, also a refusal.
export async function call(node, user, method, path, body) {
  const send = async (verb, target, data, headers) => {
    const options = { method: verb, headers: { ...headers, ...data && { 'Content-Type': 'application/json' } }, body: data && JSON.stringify(data) }
    return (await fetch(`${node.url}/api/v1${target}`, options)).json()
  }
  const { token } = await send('POST', '/auth/login', { user, password: 'x' })
  return send(method, path, body, { Authorization: `Bearer ${token}` })
}

export const post = (node, user, room, text) => call(node, user, 'POST', `/rooms/${room}/messages`, { data: { text } })

export async function openConsoles() {
  const browser = await launch()
  const faults = []
  const visit = async (t, address, options = {}) => {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: 'en', ...options })
    t.after(() => context.close())
    const page = await context.newPage()
    page.setDefaultTimeout(patience)
    page.on('pageerror', (error) => faults.push(String(error)))
    page.on('console', (message) => { if (/Content Security Policy|TrustedHTML/.test(message.text())) faults.push(message.text()) })
    await page.goto(address)
    return page
  }
  return {
    visit,
    async enter(t, node, hash = '', options) {
      const page = await visit(t, `${node.url}/console/${hash}`, options)
      await logIn(page, 'admin')
      await page.locator('.screens').waitFor()
      return page
    },
    async close() {
      await browser.close()
      assert.deepEqual(faults, [])
    },
  }
}

export async function logIn(page, name) {
  await page.locator('.gate input').fill(name)
  await page.keyboard.press('Enter')
}

export const button = (within, name) => within.getByRole('button', { name, exact: true })
export const link = (within, name) => within.getByRole('link', { name, exact: true })

// act presses a button, agrees to its question, and waits until the action is done.
export async function act(page, name, within = page) {
  await button(within, name).click()
  await page.locator('dialog [type=submit]').click()
  await page.locator('dialog').waitFor({ state: 'detached' })
}

// Opens pages in a real Chromium, each with a storage of its own, as two people on two computers have it.
import { access } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { chromium } from 'playwright-core'

const browsers = ['chromium', 'chromium-browser', 'google-chrome']
export const chromiumArgs = [
  '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run', '--disable-quic', '--disable-gpu',
  '--use-fake-device-for-media-stream', '--use-fake-ui-for-media-stream', // a microphone that beeps, without a prompt
]
if (process.getuid?.() === 0) chromiumArgs.push('--no-sandbox') // the sandbox refuses to run as root

// find returns the path of the first browser on PATH.
async function find(names) {
  for (const name of names) {
    for (const dir of process.env.PATH.split(delimiter)) {
      const path = join(dir, name)
      if (await access(path).then(() => true, () => false)) return path
    }
  }
  throw new Error(`These tests need a Chromium on PATH (${names.join(', ')}); on Debian: apt-get install chromium`)
}

// start passes the options of a browser to open. Now and then Chromium crashes while it starts; that is not what is tested.
async function start(names, open) {
  const executablePath = await find(names)
  const attempt = () => open({ executablePath, args: chromiumArgs })
  return attempt().catch(attempt).catch(attempt)
}

// launch prefers the headless shell. It has the same engine, but builds no window with toolbars for each person.
export const launch = () => start(['chromium-headless-shell', ...browsers], (found) => chromium.launch(found))

// launchWithProfile starts a whole browser that has one lasting profile in dir. Only this has push and installs an app.
export const launchWithProfile = (dir, options) => start(browsers, (found) => chromium.launchPersistentContext(dir, { ...found, ...options }))

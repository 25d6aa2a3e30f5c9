// Opens pages in a real Chromium, each with a storage of its own, as two people on two computers have it.
import { access } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { chromium } from 'playwright-core'

const names = ['chromium', 'chromium-browser', 'google-chrome']
const args = [
  '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run', '--disable-quic', '--disable-gpu',
]
if (process.getuid?.() === 0) args.push('--no-sandbox') // the sandbox refuses to run as root

// find returns the path of the first browser on PATH.
async function find() {
  for (const name of names) {
    for (const dir of process.env.PATH.split(delimiter)) {
      const path = join(dir, name)
      if (await access(path).then(() => true, () => false)) return path
    }
  }
  throw new Error(`These tests need a Chromium on PATH (${names.join(', ')}); on Debian: apt-get install chromium`)
}

// launch starts the browser. Now and then Chromium crashes while it starts; that is not what is tested.
export async function launch(tries = 3) {
  const executablePath = await find()
  try {
    return await chromium.launch({ executablePath, args })
  } catch (error) {
    if (tries === 1) throw error
    return launch(tries - 1)
  }
}

// launchWithProfile starts a browser that has one lasting profile in dir. Chromium has no push and installs no app in other contexts.
export async function launchWithProfile(dir, options, tries = 3) {
  const executablePath = await find()
  try {
    return await chromium.launchPersistentContext(dir, { executablePath, args, ...options })
  } catch (error) {
    if (tries === 1) throw error
    return launchWithProfile(dir, options, tries - 1)
  }
}

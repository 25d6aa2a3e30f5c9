// Logs in on the chat page of a node with a self-signed certificate. The tests of the packages run it.
// usage: node first-login.mjs URL USER PASSWORD
import { launch } from './browser.mjs'

const [url, user, password] = process.argv.slice(2)
const browser = await launch()
try {
  const page = await browser.newPage({ ignoreHTTPSErrors: true, locale: 'en' })
  page.setDefaultTimeout(60_000)
  await page.goto(`${url}/chat/`)
  await page.getByLabel('User name').fill(user)
  await page.getByLabel('Password').fill(password)
  await page.keyboard.press('Enter')
  await page.getByText('No chats yet.').waitFor()
} finally {
  await browser.close()
}

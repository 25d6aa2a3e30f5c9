// Reads the site of make docs in Chromium. With MADANG_SCREENSHOTS=DIRECTORY it also saves some pages.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { cp, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { launch } from '../../web/test/browser.mjs'
import { freePort } from '../../web/test/madang.mjs'
import { until } from '../../web/test/until.mjs'

const docs = new URL('..', import.meta.url).pathname
let server, browser, origin

before(async () => {
  const [preview] = /^npm run preview.*/m.exec(await readFile(join(docs, 'README.md'), 'utf8'))
  const port = await freePort()
  origin = `http://127.0.0.1:${port}`
  server = spawn('sh', ['-c', `${preview} -- --strictPort --port ${port}`], { cwd: join(docs, '..'), detached: true, stdio: ['pipe', 'ignore', 'inherit'] })
  browser = await launch()
  await until(() => fetch(origin).then(({ ok }) => ok, () => false))
})
after(async () => {
  await browser?.close()
  if (server) process.kill(-server.pid)
})

// open returns a page whose test fails if it throws, or asks another origin for anything.
async function open(t, path, width, options) {
  const page = await browser.newPage({ baseURL: origin, viewport: { width, height: 800 }, ...options })
  const faults = []
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => faults.push(String(error)))
  page.on('request', (request) => { if (!request.url().startsWith(origin)) faults.push(request.url()) })
  t.after(async () => {
    await page.close()
    assert.deepEqual(faults, [])
  })
  await page.goto(path)
  return page
}

async function screenshot(page, name) {
  const dir = process.env.MADANG_SCREENSHOTS
  if (dir) await page.screenshot({ path: join(dir, `site-${name.replaceAll('/', '-')}-${page.viewportSize().width}.png`), animations: 'disabled' })
}

const awaitScripts = (page) => page.waitForFunction(() => document.querySelector('#app').__vue_app__)
const widthOf = (page) => page.evaluate(() => document.documentElement.scrollWidth)

const pageOfWord = {
  'refresh token': 'build/auth', 'API key': 'build/auth', tenant: 'operate/tenants', 'read receipt': 'features/messages', 'typing indicator': 'features/presence',
  CORS: 'build/http', OIDC: 'build/issuer', GDPR: 'features/privacy', REST: 'build/http',
  pagination: 'features/messages', 'high availability': 'operate/operations', 'docker compose': 'operate/containers',
  'room.create': 'reference/calls/rooms', 'backup.retention': 'reference/configuration', 'webhooks.retry': 'reference/calls/operations',
  'configure TLS': 'operate/install', 'enable push': 'features/push', retry: 'build/networks', idempotent: 'reference/guarantees',
  'revoke token': 'build/auth', 'rate limit': 'operate/shared-limits', SSO: 'operate/sso', CDN: 'build/cdn',
}
for (const [word, name] of Object.entries(pageOfWord)) {
  test(`the first result for "${word}" is in ${name}.md`, async (t) => {
    const page = await open(t, '/', 1280)
    await awaitScripts(page)
    await page.getByRole('button', { name: 'Search' }).click()
    await page.getByRole('searchbox').fill(word)
    const first = page.locator('a.result').first()
    assert.equal(new URL(await first.getAttribute('href'), origin).pathname, `/${name}.html`)
    await screenshot(page, 'search')
    await first.click()
    const isKey = name === 'reference/configuration' // a key has a row, to which the result must lead
    if (isKey) await page.waitForURL(`**#${word.replaceAll('.', '')}`)
    const found = isKey ? page.locator(`tr${new URL(page.url()).hash}`, { hasText: word }) : page.locator('main').getByRole('heading', { name: word })
    await found.first().waitFor()
  })
}

// visitAll calls check on each page of the site whose HTML has the text. The build has rendered the pages.
async function visitAll(t, width, text, check) {
  const paths = (await readdir(join(docs, '.vitepress/dist'), { recursive: true })).filter((path) => path.endsWith('.html'))
  assert.ok(paths.includes('start/guide.html'))
  const page = await open(t, '/', width, { javaScriptEnabled: false })
  for (const path of paths) {
    if (!(await readFile(join(docs, '.vitepress/dist', path), 'utf8')).includes(text)) continue
    await page.goto(path)
    await check(page, path)
  }
}

test('no page scrolls sideways at 360 px', (t) => visitAll(t, 360, '', async (page, path) => assert.equal(await widthOf(page), 360, path)))

// findCutTables runs in the page. It describes each table that scrolls, or reaches beyond the text.
function findCutTables() {
  return [...document.querySelectorAll('.vp-doc table')].flatMap((table) => {
    const beyond = table.getBoundingClientRect().right - table.closest('.vp-doc').getBoundingClientRect().right
    const hidden = Math.round(Math.max(beyond, table.scrollWidth - table.clientWidth))
    return hidden > 0 ? [`${hidden} px of the table "${[...table.rows[0].cells].map((cell) => cell.textContent).join(' | ')}"`] : []
  })
}

test('no page hides a column at 1280 px', async (t) => {
  const cut = []
  await visitAll(t, 1280, '<table', async (page, path) => {
    assert.equal(await widthOf(page), 1280, path)
    for (const table of await page.evaluate(findCutTables)) cut.push(`${path}: ${table}`)
  })
  assert.deepEqual(cut, [])
})

test('the language of the examples holds across pages and visits', async (t) => {
  const page = await open(t, '/features/rooms.html', 1280)
  const tabs = page.locator('.language-tabs').first()
  const expectShown = async (name) => {
    await tabs.getByRole('tab', { name, selected: true }).waitFor()
    await tabs.locator(`.language-${name.toLowerCase()}`).waitFor()
    assert.equal(await tabs.locator('pre:visible').count(), 1)
  }
  await awaitScripts(page)
  await expectShown('JavaScript')
  await tabs.getByRole('tab', { name: 'Python' }).click()
  await expectShown('Python')
  await page.locator('.VPSidebar').getByRole('link', { name: 'Threads', exact: true }).click()
  await page.getByRole('heading', { name: 'Threads', level: 1 }).waitFor()
  await expectShown('Python')
  await page.goto('/features/messages.html')
  await expectShown('Python')
})

test('the home page has four ways in, and its pictures and links work', async (t) => {
  const page = await open(t, '/', 1280)
  await page.waitForFunction(() => [...document.images].filter((image) => image.naturalWidth > 0).length === 5)
  for (const [way, path] of [['Chat in my app', 'build/app'], ['A chat for a live stream', 'build/live'], ['A support desk', 'features/support'], ['A chat for my team', 'operate/install']]) {
    const link = page.locator('.ways section', { has: page.getByRole('heading', { name: way }) }).getByRole('link').last()
    assert.equal(await link.getAttribute('href'), `/${path}.html`)
  }
  const built = await readdir(join(docs, '.vitepress/dist'), { recursive: true })
  for (const path of await page.locator('a[href$=".html"]').evaluateAll((links) => links.map((link) => link.pathname))) {
    assert.ok(built.includes(path.slice(1)), path)
  }
})

for (const width of [360, 1280]) {
  test(`diagrams, pictures and source files are shown at ${width} px`, async (t) => {
    const page = await open(t, '/', width)
    for (const name of ['source/README', 'start/guide', 'operate/operations']) {
      await page.goto(`/${name}.html`)
      await page.locator('.diagram svg').scrollIntoViewIfNeeded()
      assert.equal(await widthOf(page), width, name)
      await screenshot(page, name)
    }
    await page.goto('/features/support.html')
    await page.waitForFunction(() => document.querySelector('main img').naturalWidth > 0)
    await screenshot(page, 'support')
    await page.goto('/build/react.html')
    await page.getByRole('link', { name: 'web/examples/react' }).click()
    await page.getByRole('link', { name: 'main.jsx' }).click()
    await page.getByRole('heading', { name: 'web/examples/react/main.jsx' }).waitFor()
    await page.locator('main pre', { hasText: 'createRoot' }).waitFor()
  })
}

for (const [fault, list, error] of [
  ['a link to no file', '* [A](a.md), [B](../b.go)', /dead link \.\.\/b\.go/],
  ['a link to no heading', '* [A](a.md), [B](a.md#b)', /dead link a\.md#b/],
  ['an unlisted page', '', /must list a\.md/],
]) {
  test(`${fault} fails the build`, async (t) => {
    const root = await mkdtemp(join(tmpdir(), 'madang-site-'))
    t.after(() => rm(root, { recursive: true }))
    const cwd = join(root, 'docs')
    const scripts = (await readdir(join(docs, '.vitepress'))).filter((name) => name.endsWith('.ts'))
    for (const name of ['../package.json', 'theme', ...scripts]) await cp(join(docs, '.vitepress', name), join(cwd, '.vitepress', name), { recursive: true })
    await writeFile(join(cwd, '.vitepress/home.md'), '# Home\n')
    await symlink(join(docs, 'node_modules'), join(cwd, 'node_modules'))
    await writeFile(join(cwd, 'README.md'), `## Start\n\n${list}\n`)
    await writeFile(join(cwd, 'a.md'), '# A\n')
    await assert.rejects(promisify(execFile)('npm', ['run', 'build'], { cwd }), { stderr: error })
  })
}

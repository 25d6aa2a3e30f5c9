// Follows the README in an empty Expo project, with the packed packages. It needs their built dist, and npm's registry or cache.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFile, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { launch } from '../../web/test/browser.mjs'
import { start } from '../../web/test/madang.mjs'
import { blocks, run } from '../../web/test/package.mjs'

const mobile = new URL('..', import.meta.url).pathname
const readme = await readFile(join(mobile, 'README.md'), 'utf8')
const { devDependencies: versions } = JSON.parse(await readFile(join(mobile, 'package.json'), 'utf8'))
const env = {
  ...process.env,
  CI: '1', EXPO_OFFLINE: '1', EXPO_NO_TELEMETRY: '1', EXPO_NO_DEPENDENCY_VALIDATION: '1', EXPO_NO_NEW_ARCH_COMPAT_CHECK: '1',
  npm_config_prefer_offline: 'true', npm_config_audit: 'false', npm_config_fund: 'false',
}
const pinned = (...names) => Object.fromEntries(names.map(name => [name, versions[name]]))

let project, node
const read = path => readFile(join(project, path), 'utf8')
const write = (path, content) => writeFile(join(project, path), typeof content === 'string' ? content : JSON.stringify(content))

async function shell(script) {
  await run('bash', ['-ec', script], { cwd: project, env }).catch(({ stdout, stderr }) => assert.fail(`${script}\n${stdout}${stderr}`))
}

before(async () => {
  [project, node] = await Promise.all([mkdtemp(join(tmpdir(), 'madang-expo-')), start()])
  await write('package.json', {
    name: 'app', private: true, main: 'index.ts',
    dependencies: pinned('expo', 'react', 'react-native'), devDependencies: pinned('typescript', '@types/react'),
  })
  await write('app.json', { expo: { name: 'app', slug: 'app' } })
  await write('tsconfig.json', { extends: 'expo/tsconfig.base', compilerOptions: { strict: true }, include: ['*.ts', '*.tsx'] })
  await write('index.ts', "import { registerRootComponent } from 'expo'\nimport App from './App'\n\nregisterRootComponent(App)\n")
  await copyFile(join(mobile, 'package-lock.json'), join(project, 'package-lock.json')) // npm keeps only what the project needs
  await shell('npm install')

  const [pack, install] = blocks(readme, 'sh')
  // make has run npm ci and the builds.
  await shell(`cd '${mobile}..' && ${/^npm pack .*/m.exec(pack)[0]} --ignore-scripts --pack-destination '${project}'`)
  // Each package gets the version of this directory, so that a new release of Expo changes no result.
  const exact = { ...versions, expo: undefined }
  await shell(install.replaceAll('../madang/', './').replace(/\S+/g, word => exact[word] ? `${word}@${exact[word]}` : word))
  await write('App.tsx', blocks(readme, 'tsx')[0].replace('https://chat.example.com', node.url))
  await shell('npx expo export --platform all --source-maps')
})
after(() => Promise.all([node?.stop(), project && rm(project, { recursive: true, force: true })]))

/** modulesOf returns the paths of the modules in the bundles of a platform. */
async function modulesOf(platform) {
  const folder = `dist/_expo/static/js/${platform}`
  const maps = (await readdir(join(project, folder))).filter(name => name.endsWith('.map'))
  return (await Promise.all(maps.map(async name => JSON.parse(await read(`${folder}/${name}`)).sources))).flat()
}

test('Hermes compiles the bundles of Android and iOS', async () => {
  const { fileMetadata } = JSON.parse(await read('dist/metadata.json'))
  for (const platform of ['android', 'ios']) {
    const bundle = await readFile(join(project, 'dist', fileMetadata[platform].bundle))
    assert.equal(bundle.toString('hex', 0, 8), 'c61fbc03c103191f', 'the magic number of Hermes bytecode')
  }
})

test('each platform gets its own SQLite, and the build of MQTT.js that needs nothing of Node', async () => {
  for (const platform of ['android', 'ios', 'web']) {
    const modules = await modulesOf(platform)
    const from = name => modules.flatMap(path => path.split(`node_modules/${name}/`).slice(1))
    assert.deepEqual(from('mqtt'), ['dist/mqtt.esm.js'], platform)
    assert.deepEqual([from('sql.js').length > 0, from('expo-sqlite').length > 0], [platform === 'web', platform !== 'web'], platform)
  }
})

test('the examples of the README have the right types', async () => {
  await Promise.all(blocks(readme, 'tsx').map((code, i) => write(`example-${i}.tsx`, code)))
  await shell('npx tsc --noEmit')
})

test('prebuild generates both native projects', async () => {
  await shell('npx expo prebuild --no-install')
  assert.match(await read('android/app/src/main/AndroidManifest.xml'), /android\.permission\.INTERNET/)
  assert.match(await read('ios/app/Info.plist'), /NSPhotoLibraryUsageDescription/)
})

test('on a plain web server, a user logs in and stays logged in without the node', async t => {
  const site = createServer(async ({ url }, answer) => {
    const path = url === '/' ? '/index.html' : url
    const file = await readFile(join(project, 'dist', path)).catch(() => null)
    answer.writeHead(file ? 200 : 404, { 'Content-Type': `text/${path.endsWith('.js') ? 'javascript' : 'html'}; charset=utf-8` }).end(file)
  }).listen(0, '127.0.0.1')
  const [browser] = await Promise.all([launch(), once(site, 'listening')])
  t.after(() => Promise.all([browser.close(), site.close()]))
  const page = await browser.newPage({ viewport: { width: 360, height: 720 }, locale: 'en-US' })
  const errors = []
  page.on('pageerror', error => errors.push(String(error)))
  page.setDefaultTimeout(60_000)

  await page.goto(`http://127.0.0.1:${site.address().port}/`)
  await page.getByRole('textbox', { name: 'User name' }).fill('ann')
  await page.getByLabel('Password', { exact: true }).fill('x')
  await page.getByRole('button', { name: 'Log in' }).click()
  await page.getByRole('button', { name: 'New group' }).first().waitFor()
  await node.kill()
  await page.reload()
  await page.getByText('No connection.').waitFor()
  assert.deepEqual(errors, [])
})

// npm pack in a fresh clone, where nothing is installed or built.
import assert from 'node:assert/strict'
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { newProject, run, web } from './package.mjs'

test('a fresh clone packs a package with a version, and with all its entries', async (t) => {
  const clone = await mkdtemp(join(tmpdir(), 'madang-clone-'))
  t.after(() => rm(clone, { recursive: true, force: true }))
  await cp(web, join(clone, 'web'), { recursive: true, filter: (path) => !['node_modules', 'dist'].includes(basename(path)) })

  const project = await newProject(['mqtt', 'react'], { clone })
  t.after(() => rm(project, { recursive: true, force: true }))
  const installed = join(project, 'node_modules/@madang/chat')
  const { version, exports } = JSON.parse(await readFile(join(installed, 'package.json'), 'utf8'))
  assert.match(version, /^\d+\.\d+\.\d+$/)
  assert.notEqual(version, '0.0.0')

  const outputOf = async (program) => (await run(process.execPath, ['--input-type=module', '--eval', program], { cwd: project })).stdout
  const german = "(await import('@madang/chat/texts/de.json', { with: { type: 'json' } })).default"
  assert.equal(await outputOf(`console.log(${german}.send)`), 'Senden\n')
  for (const [entry, { types }] of Object.entries(exports).filter(([name]) => name !== './texts/*')) {
    assert.match(await readFile(join(installed, types), 'utf8'), /^export /m)
    const load = `await import('${join('@madang/chat', entry)}')`
    if (entry === './push-worker') { // it exports nothing, and listens to the events of a service worker
      assert.match(await outputOf(`globalThis.self = { addEventListener: (name) => console.log(name) }; ${load}`), /^push$/m)
    } else if (['./element', './live-element'].includes(entry)) { // it exports only types, and a server that renders a page loads it too
      assert.equal(await outputOf(`${load}; console.log('loaded')`), 'loaded\n')
    } else {
      assert.match(await outputOf(`console.log(Object.keys(${load}).join())`), /connect|createCache|createService|requestOf|rightsOf|storedLogin|loadPart|useChat|openLive/)
    }
  }
})

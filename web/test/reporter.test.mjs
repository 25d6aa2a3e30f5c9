// Runs small test files with reporter.mjs.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

const shell = (command) => spawnSync(command, { shell: true, encoding: 'utf8', cwd: new URL('../..', import.meta.url), env: { PATH: process.env.PATH } })

async function run(t, code, flags = '') {
  const dir = await mkdtemp(join(tmpdir(), 'madang-reporter-'))
  t.after(() => rm(dir, { recursive: true }))
  await writeFile(join(dir, 'a.test.mjs'), `import { test } from 'node:test'\n${code}`)
  return shell(`node --test --test-reporter=./web/test/reporter.mjs ${flags} ${dir}/a.test.mjs`)
}

test('a failed run ends with the test, its error and a command that repeats it', async (t) => {
  const { status, stdout } = await run(t, `test("it's (one)", (t) => t.test('step', () => { throw new Error('boom') }))
    test('other', () => { console.log('ran the other') })
    test('later', { skip: 'needs root' }, () => {})`)
  assert.equal(status, 1)
  assert.match(stdout, /later: needs root\n1 passed, 1 failed, 1 skipped\n\nFAILED \S+ step\n {2}Error: boom\n {2}at .*a\.test\.mjs:2.*\n {2}repeat: .*\n$/)
  const again = shell(stdout.split('repeat: ')[1])
  assert.match(again.stdout, /boom/)
  assert.doesNotMatch(again.stdout, /ran the other/)
})

test('a file that cannot load fails with its error', async (t) => {
  const { status, stdout } = await run(t, `throw new Error('no Chromium')`)
  assert.equal(status, 1)
  assert.match(stdout.split('FAILED')[1], /Error: no Chromium/)
})

test('a file in which no test runs fails', async (t) => {
  const { status, stdout } = await run(t, `test('renamed', () => {})`, '--test-name-pattern=story')
  assert.equal(status, 1)
  assert.match(stdout, /no test of this file has run/)
})

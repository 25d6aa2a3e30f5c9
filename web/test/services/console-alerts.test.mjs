// The console shows the alerts of a node that really has these faults, and clears them. The node waits its real times.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { openConsoles, post } from '../admin.mjs'
import { binary, start } from '../madang.mjs'
import { checkAccess } from '../people.mjs'
import { until } from '../until.mjs'

const timeout = 180_000

let browser
before(async () => { browser = await openConsoles() })
after(() => browser?.close())

// watchAlert runs the program that causes a fault until the console shows the alert, and waits until the alert is gone.
async function watchAlert(t, commandOf, title, remedy) {
  const node = await start({ set: ['node.name=n1'] })
  t.after(() => node.stop())
  const page = await browser.enter(t, node)
  const alert = page.locator('.alerts li', { hasText: title })
  const verdict = page.locator('.head').getByText(/Healthy|Needs attention/) // the disk of a test machine may be nearly full
  await verdict.waitFor()
  assert.equal(await alert.count(), 0)

  const [command, ...args] = commandOf(node)
  const fault = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  const errors = text(fault.stderr)
  t.after(() => fault.kill())
  await once(fault, 'spawn')
  await until(async () => {
    if (fault.exitCode !== null) throw new Error(`${command} exited with ${fault.exitCode} before the alert: ${await errors}`)
    const reply = await post(node, 'ann', 'lobby', 'still served')
    assert.ok(reply.seq, `the node rejects a light user: ${JSON.stringify(reply)}`)
    return alert.isVisible()
  }, undefined, timeout)
  fault.kill()
  await alert.locator('.remedy', { hasText: remedy }).waitFor()
  await page.locator('.head').getByText('Needs attention').waitFor()
  await checkAccess(page)
  await alert.waitFor({ state: 'detached', timeout })
  await verdict.waitFor() // a page that has lost its node shows no alerts either
}

test('a slow disk', { skip: process.platform !== 'linux' }, (t) => watchAlert(t, ({ pid }) => [
  'strace', '--follow-forks', `--attach=${pid}`, '--quiet=all', '--output=/dev/null', '--trace=fsync,fdatasync', '--inject=fsync,fdatasync:delay_enter=400ms',
], 'Disk is slow', /^Remedy: madang cluster drain n1$/))

// 40,000 messages in flight exceed the largest window of the log, so they overload a node on any machine.
test('an overload', (t) => watchAlert(t, ({ mqtt }) => [
  binary, 'bench', 'pub', '--url', mqtt, '--count=40', '--inflight=1000', '--size=64', '--duration=2m',
], 'Node is overloaded', /^Remedy: madang cluster status$/))

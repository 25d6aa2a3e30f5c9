// Starts the servers and drivers that others wrote.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { until } from './until.mjs'

const patience = 600_000 // a Java server on a loaded machine needs minutes

// Keycloak and the browsers would talk to the services of this machine.
const nowhere = 'unix:path=/dev/null/no-bus'
const noBus = { DBUS_SYSTEM_BUS_ADDRESS: nowhere, DBUS_SESSION_BUS_ADDRESS: nowhere }

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1)) // so that the listeners of exit run

// startProgram returns when the address answers with success. The function that it returns ends the program and its children.
export async function startProgram([command, ...args], address, env = {}) {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...noBus, ...env }, detached: true })
  await once(child, 'spawn')
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => { output = (output + text).slice(-4000) })
  const ended = once(child, 'exit')
  const kill = () => {
    try {
      process.kill(-child.pid, 'SIGTERM')
    } catch (error) {
      if (error.code !== 'ESRCH') throw error
    }
  }
  // The program has a process group of its own, which Ctrl-C does not reach.
  process.once('exit', kill)
  const isReady = () => {
    if (child.exitCode !== null || child.signalCode !== null) throw new Error('it has ended')
    return fetch(address).then((answer) => answer.ok, () => false)
  }
  const stop = async () => {
    process.off('exit', kill)
    kill()
    await ended
  }
  await until(isReady, undefined, patience).catch(async (error) => {
    await stop()
    throw new Error(`${command} did not start: ${error.message}\n${output}`)
  })
  return stop
}

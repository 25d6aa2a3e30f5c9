// A virtual screen with a mouse and a keyboard. Unlike the input of WebDriver, theirs passes through the browser's scroll animation.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'

export async function openScreen() {
  const server = spawn('Xvfb', ['-displayfd', '1', '-screen', '0', '1400x1100x24', '-nolisten', 'tcp', '-noreset'], { stdio: ['ignore', 'pipe', 'ignore'] })
  const kill = () => server.kill()
  process.once('exit', kill)
  const ended = once(server, 'exit')
  const failed = ended.then(([code]) => { throw new Error(`Xvfb exited with ${code}`) })
  const [number] = await Promise.race([once(server.stdout, 'data'), failed])
  const display = `:${String(number).trim()}`
  return {
    display,
    xdotool: (...args) => promisify(execFile)('xdotool', args.map(String), { env: { ...process.env, DISPLAY: display } }),
    async close() {
      process.off('exit', kill)
      kill()
      await ended
    },
  }
}

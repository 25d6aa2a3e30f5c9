// Simulated time for the whole process: setTimeout, clearTimeout, Date.now and performance.now.
import { setImmediate } from 'node:timers/promises'

// settle returns when the promises that can resolve now have done so.
export async function settle() {
  for (let turn = 0; turn < 5; turn++) await setImmediate()
}

// simulateTime stops the clock at a time. wait advances it, and lets the code after each timer run before the next timer.
export function simulateTime(start) {
  const real = { setTimeout, clearTimeout, now: Date.now }
  const timers = new Set()
  let now = start
  Date.now = performance.now = () => now
  globalThis.setTimeout = (run, ms = 0, ...args) => {
    const timer = { run: () => run(...args), at: now + ms, unref() {}, refresh() {} }
    timers.add(timer)
    return timer
  }
  globalThis.clearTimeout = (timer) => { if (!timers.delete(timer)) real.clearTimeout(timer) }
  return {
    async wait(ms) {
      const end = now + ms
      for (;;) {
        const [next] = [...timers].sort((a, b) => a.at - b.at)
        if (!next || next.at > end) break
        timers.delete(next)
        now = Math.max(now, next.at)
        next.run()
        await settle()
      }
      now = end
    },
    restore() {
      Object.assign(globalThis, { setTimeout: real.setTimeout, clearTimeout: real.clearTimeout })
      Date.now = real.now
      delete performance.now
    },
  }
}

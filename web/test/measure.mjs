// Measures the pages for internal/lab/DESIGN.md. It asserts nothing, and make test-browser does not run it.
// usage: node web/test/measure.mjs start | chat [MINUTES [MESSAGES_PER_SECOND]] | board [MINUTES]
import { setTimeout as pause } from 'node:timers/promises'
import { connect, logIn } from '@madang/chat'
import { fillRoom, numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { openBrowser, say } from './people.mjs'

const [scenario, minutes = 10, rate = 10] = process.argv.slice(2)
const viewport = { width: 1280, height: 800 }
const traceTime = 15_000
const frameTime = 1e6 / 60 // microseconds, as in a trace
const cleanups = []

const scenarios = {
  async start(node, browser) {
    const begin = Date.now()
    await say(await browser.enter('Ann'), 'hello')
    console.log(`from a new tab to the first stored message on the screen: ${Date.now() - begin} ms`)
  },
  async chat(node, browser) {
    const page = await browser.enter('Ann', { viewport })
    await fillRoom(node, 'bob', 'lobby', numbered(1000)) // the feed and the library begin at their limits
    const writers = ['bob', 'cat', 'dan', 'eve', 'fay'].map((name) => connect({ url: node.url, login: () => logIn(node.url, name, 'x') }))
    const begin = Date.now()
    let sent = 0
    const timer = setInterval(() => {
      while (sent < (Date.now() - begin) * rate / 1000) writers[sent % writers.length].room('lobby').send(`Message ${++sent}: see you at seven`)
    }, 1000 / rate)
    cleanups.push(() => Promise.all(writers.map((chat) => chat.close())), () => clearInterval(timer))
    await observe(page)
    console.log(`${sent} sent; last row: ${await page.locator('article .text').last().textContent()}`)
  },
  async board(node, browser) {
    const page = await browser.visit({ viewport })
    await page.goto(`${node.url}/examples/board/`)
    await page.getByLabel('User name').fill('ann')
    await page.getByRole('button', { name: 'Open the board' }).click()
    await page.getByRole('button', { name: 'Send out 500 riders' }).click()
    await page.getByRole('img', { name: 'Map with 500 riders' }).waitFor()
    await observe(page)
    console.log(await page.locator('.counts').textContent())
  },
}

// observe prints the memory after a garbage collection once a minute, and then the times of a trace.
async function observe(page) {
  const devtools = await page.context().newCDPSession(page)
  for (let minute = 1; minute <= minutes; minute++) {
    await pause(60_000)
    await devtools.send('HeapProfiler.collectGarbage')
    const { usedSize } = await devtools.send('Runtime.getHeapUsage')
    const { nodes, jsEventListeners } = await devtools.send('Memory.getDOMCounters')
    console.log(`minute ${minute}: heap ${(usedSize / 1e6).toFixed(2)} MB, ${nodes} DOM nodes, ${jsEventListeners} listeners`)
  }
  const browser = page.context().browser()
  await browser.startTracing(page, { categories: ['devtools.timeline', 'disabled-by-default-devtools.timeline', 'v8.execute'] })
  await pause(traceTime)
  printTimes(JSON.parse(await browser.stopTracing()).traceEvents)
}

// printTimes uses the CPU time of the page's main thread, which does not count waiting for other programs.
// A script counts wholly for the frame in which it begins, with the layout that it forces.
function printTimes(events) {
  const { pid, tid } = events.find(({ name }) => name === 'TimerFire')
  const main = events.filter((e) => e.pid === pid && e.tid === tid && e.tdur).sort((a, b) => a.ts - b.ts || b.dur - a.dur)
  const frames = new Map()
  let end = 0
  for (const { name, ts, dur, tdur } of main) {
    if (ts < end || !['FunctionCall', 'RunMicrotasks', 'TimerFire', 'EventDispatch', 'FireAnimationFrame'].includes(name)) continue
    end = ts + dur
    const frame = Math.floor(ts / frameTime)
    frames.set(frame, (frames.get(frame) ?? 0) + tdur)
  }
  const tasks = main.filter(({ name }) => name === 'RunTask').map(({ tdur }) => tdur)
  for (const [label, times] of [['frames with script', [...frames.values()]], ['tasks', tasks]]) {
    times.sort((a, b) => a - b)
    const ms = (share) => (times[Math.ceil(share * times.length) - 1] / 1000).toFixed(1)
    console.log(`${times.length} ${label}: median ${ms(0.5)} ms, 99 % ${ms(0.99)} ms, longest ${ms(1)} ms`)
  }
}

if (!Object.hasOwn(scenarios, scenario)) throw new Error('the first argument must be start, chat or board')
try {
  const begin = Date.now()
  const node = await start({ set: scenario === 'chat' ? ['limits.messages_per_second=0'] : [] })
  cleanups.push(() => node.stop())
  console.log(`from the start of the node until it is ready: ${Date.now() - begin} ms`)
  const browser = await openBrowser(node.url)
  cleanups.push(() => browser.close())
  await scenarios[scenario](node, browser)
} finally {
  for (const cleanup of cleanups.reverse()) await cleanup()
}

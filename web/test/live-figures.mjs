// Measures the live layout at 200 messages a second, for lab/DESIGN.md. It asserts nothing.
// usage: node web/test/live-figures.mjs [--minutes 5] [--rows thread,phone,link]
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { sentAt, startCrowd } from './crowd.mjs'
import { startSite } from './live.mjs'
import { startProxy } from './proxy.mjs'

const rate = 200
const threadTime = 15_000 // ms
const { values: options } = parseArgs({ options: { minutes: { type: 'string', default: '5' }, rows: { type: 'string', default: 'thread,phone,link' } } })
const rows = options.rows.split(',')
const cleanups = []
const t = { after: (cleanup) => cleanups.push(cleanup) }

const newestOf = (page) => page.locator('madang-chat').evaluate(({ shadowRoot }) => [[...shadowRoot.querySelectorAll('article .text')].at(-1)?.textContent, Date.now()])

// threadOf returns the ms of the main thread for each message that the page has shown.
async function threadOf(site, room, layout) {
  const page = await site.watch(room, { user: 'viewer', layout, script: layout === 'live' ? 'live' : 'element' })
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' })
  await page.locator('article').first().waitFor()
  await pause(5000)
  const sample = async () => {
    const [text] = await newestOf(page)
    const { metrics } = await devtools.send('Performance.getMetrics')
    return { number: Number(/says (\d+)/.exec(text)[1]), seconds: metrics.find(({ name }) => name === 'TaskDuration').value }
  }
  const first = await sample()
  await pause(threadTime)
  const last = await sample()
  await site.closePages()
  return 1000 * (last.seconds - first.seconds) / (last.number - first.number)
}

// watchAge prints the age of the newest row, which it reads once a second.
async function watchAge(name, page) {
  await page.locator('article').first().waitFor()
  const ages = []
  let skipping = 0
  for (const end = Date.now() + options.minutes * 60_000; Date.now() < end; await pause(1000)) {
    const [text, now] = await newestOf(page)
    ages.push((now - sentAt(text)) / 1000)
    skipping += await page.getByText('Skipping messages').count()
  }
  const sorted = ages.toSorted((a, b) => a - b)
  const [last, median, worst] = [ages.at(-1), sorted[sorted.length >> 1], sorted.at(-1)].map((age) => `${age.toFixed(1)} s`)
  console.log(`${name}: the newest row is ${last} old at the end; median ${median}, worst ${worst}; skipping in ${skipping} of ${ages.length} looks`)
}

const link = { url: '' }
const proxy = await startProxy(t, link, { rtt: 100, kbit: 64 })
const site = await startSite(['limits.address_messages_per_second=0', `listeners.web.advertise=${new URL(proxy.url).host}`])
try {
  const room = await site.openRoom()
  link.url = site.node.url
  await startCrowd(t, site.node, room, { rate, writers: 40, loginOf: site.tokenOf })
  if (rows.includes('thread')) {
    for (let run = 0; run < 3; run++) {
      const [messenger, live] = [await threadOf(site, room, 'messenger'), await threadOf(site, room, 'live')]
      console.log(`main thread for a message: messenger ${messenger.toFixed(2)} ms, live ${live.toFixed(2)} ms, ratio ${(live / messenger).toFixed(2)}`)
    }
  }
  const slowDown = async (page) => (await page.context().newCDPSession(page)).send('Emulation.setCPUThrottlingRate', { rate: 4 })
  await Promise.all([
    rows.includes('phone') && watchAge('CPU slowed four times', await site.watch(room, { prepare: slowDown })),
    rows.includes('link') && watchAge('64 kbit/s', await site.watch(room, { url: proxy.url })),
  ])
} finally {
  for (const cleanup of cleanups) await cleanup()
  await site.stop()
}

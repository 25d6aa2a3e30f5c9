// A reader turns a real wheel, while the feed loads, adds and drops rows. Browsers animate each notch.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import { fillRoom, numbered, openChat } from '../chats.mjs'
import { start } from '../madang.mjs'
import { until } from '../until.mjs'
import { serve } from './site.mjs'
import { Chromium, engines, keys, openWindow } from './webdriver.mjs'

const [up, down] = [{ button: 4, sign: 1 }, { button: 5, sign: -1 }]
// Notches and the ms between them. The slow turn begins each animation just after the last one has ended.
const turns = [[10, 50], [60, 30], [6, 270], [25, 15]]
const rounding = 30 // pixels of a turn

let node
before(async () => { node = await start({ set: ['limits.messages_per_second=0'] }) })
after(() => node?.stop())

// watch runs in the page. It follows a row on the screen from frame to frame, and sums how far the text has moved.
function watch(feed) {
  const seen = window.seen = { moves: [], stillFrames: 0 }
  let row, top
  const look = () => {
    const moved = row?.isConnected ? row.getBoundingClientRect().top - top : NaN
    seen.stillFrames++
    if (row && moved !== 0) {
      seen.moves.push(Number.isNaN(moved) ? 1e6 : moved)
      seen.stillFrames = 0
    }
    const edge = feed.getBoundingClientRect().top
    row = [...feed.querySelectorAll('.text')].find((one) => one.getBoundingClientRect().top > edge + 200)
    top = row.getBoundingClientRect().top
    window.requestAnimationFrame(() => { frames.observe(feed) })
  }
  // The newest observer runs last before a frame is painted, so it sees what the reader sees.
  const frames = new window.ResizeObserver(() => {
    frames.disconnect()
    look()
  })
  look()
}

// startReading returns the wheel of a mouse above a feed.
async function startReading(page, selector) {
  const feed = await page.find(selector)
  await page.point(selector)
  await page.run(watch, feed)
  // rest counts frames, not time: a starved browser would seem to rest, and its late moves would count for the next turn.
  const rest = async () => {
    await page.run(() => { window.seen.stillFrames = 0 })
    await until(() => page.run(() => window.seen.stillFrames > 20))
    return page.run(() => window.seen.moves.splice(0))
  }
  const turn = async ({ button, sign }, notches, delay) => {
    await page.xdotool('click', '--repeat', notches, '--delay', delay, button)
    const moves = (await rest()).map((pixels) => pixels * sign)
    return { distance: moves.reduce((sum, pixels) => sum + pixels, 0), back: -Math.min(0, ...moves), moves }
  }
  const shows = (text) => page.run((feed, text) => {
    const { top, bottom } = feed.getBoundingClientRect()
    const place = [...feed.querySelectorAll('.text')].find(({ textContent }) => textContent === text)?.getBoundingClientRect()
    return place?.bottom > top && place.top < bottom
  }, feed, text)
  await rest()
  await turn(up, 1, 0) // A browser may spend the first notch on finding the device.
  const notch = (await turn(up, 2, 100)).distance / 2
  assert.ok(notch > 20, `a notch moves ${notch} px`)
  return { turn, shows, notch }
}

// readUntil scrolls to a text. No turn may move the rows further than its notches, or backwards.
async function readUntil(t, { turn, shows, notch }, direction, text) {
  let [turned, moved] = [0, 0]
  for (let i = 0; ; i++) {
    const [notches, delay] = turns[i % turns.length]
    const { distance, back, moves } = await turn(direction, notches, delay)
    const story = `turn ${i}, ${notches} notches of ${notch} px, moved ${distance} px: ${moves.map(Math.round).join(' ')}`
    assert.ok(distance <= notches * notch + rounding, `rows were skipped in ${story}`)
    assert.ok(back <= 2, `rows moved backwards in ${story}`)
    if (await shows(text)) break
    assert.ok(distance > 0, `the feed stalled in ${story}`)
    turned += notches * notch
    moved += distance
  }
  const share = Math.round(100 * moved / turned)
  t.diagnostic(`${share} % of the notches moved the feed to "${text}"`)
  assert.ok(share >= 60, `the feed stalled: only ${share} % of the notches moved it`)
}

async function enter(t, engine, user, hash) {
  const page = await openWindow(t, engine, `${node.url}/chat/#${hash}`)
  await page.click('input[name=user]')
  await page.type(user + keys.enter)
  await page.find('.composer')
  return page
}

async function embed(t, engine, user, script, layout) {
  const id = `${layout}-${user}`
  await (await openChat(t, node, user)).create(id, { kind: 'public' })
  await fillRoom(node, user, id, numbered(200))
  const { token } = await logIn(node.url, user, 'x')
  const page = await openWindow(t, engine, await serve(t, `<script type="module" src="${node.url}/lib/${script}.js"></script>
    <madang-chat url="${node.url}" room="${id}" token="${token}" layout="${layout}"></madang-chat>`))
  await page.find('.text', 'number 200')
  return page
}

for (const [name, engine] of Object.entries({ Chromium, ...engines })) {
  const user = name.toLowerCase()

  test(`no row jumps while a reader scrolls up through 1,100 messages and down again in ${name}`, async (t) => {
    const id = `long-${user}`
    await (await openChat(t, node, user)).create(id, { kind: 'public' })
    await fillRoom(node, user, id, numbered(1100)) // The library keeps 1,000, so the way back loads too.
    const page = await enter(t, engine, user, id)
    await page.find('.text', 'number 1100')
    const wheel = await startReading(page, '.feed')
    await readUntil(t, wheel, up, 'number 1')
    await readUntil(t, wheel, down, 'number 1100')
  })

  test(`no row jumps below a linked message, or in a long thread, in ${name}`, async (t) => {
    const id = `linked-${user}`
    const room = await (await openChat(t, node, user)).create(id, { kind: 'public' })
    const { seq } = await room.post('the start')
    await fillRoom(node, user, id, numbered(200))
    const thread = (await room.post('the question')).seq
    await fillRoom(node, user, id, numbered(200).map((text) => `reply ${text}`), { thread })
    await room.thread(thread).open()
    room.thread(thread).markRead()
    const page = await enter(t, engine, user, `${id}/${seq + 20}`)
    await page.find('.row-marked', 'number 20')
    await readUntil(t, await startReading(page, '.feed'), down, 'the question')
    await page.click('.thread-summary')
    await page.find('.thread-panel .text', 'reply number 200')
    await readUntil(t, await startReading(page, '.thread-panel .feed'), up, 'the question')
  })

  test(`no row of the element jumps while rows above and below change their height in ${name}`, async (t) => {
    const page = await embed(t, engine, user, 'element', 'messenger')
    const wheel = await startReading(page, '.feed')
    await page.run((feed) => { // as pictures do that load late
      window.setInterval(() => {
        const { top, bottom } = feed.getBoundingClientRect()
        for (const row of [...feed.querySelectorAll('article')].filter((one) => one.dataset.seq % 10 === 0)) {
          const edges = row.getBoundingClientRect()
          if (edges.bottom < top - 1000 || edges.top > bottom + 1000) row.style.paddingBottom = row.style.paddingBottom ? '' : '60px'
        }
      }, 400)
    }, await page.find('.feed'))
    await readUntil(t, wheel, up, 'number 1')
  })

  test(`no row of the live layout jumps while messages arrive in ${name}`, async (t) => {
    const page = await embed(t, engine, user, 'live', 'live')
    const wheel = await startReading(page, '.live-list')
    const above = await page.run((list) => list.scrollHeight - list.clientHeight + list.scrollTop, await page.find('.live-list'))
    const notches = Math.min(5, Math.floor(above / wheel.notch))
    assert.ok(notches >= 3, `only ${above} px are above the reader`)
    const arrived = fillRoom(node, user, `live-${user}`, Array(300).fill('more'))
    const { distance } = await wheel.turn(up, notches, 100)
    await arrived
    assert.ok(Math.abs(distance - notches * wheel.notch) <= rounding, `${notches} notches of ${wheel.notch} px moved ${distance} px`)
  })
}

// With MADANG_FIGURES=1, this prints how fast the app is when Chromium slows the processor four times. It asserts no time.
import { test } from 'node:test'
import { fillRoom, numbered } from '../../../web/test/chats.mjs'
import { shows, useCluster } from './nodes.mjs'

const runs = 5

/** watch runs in the page. It notes the last click or change of the visibility, and the first frame with the text of window.wanted. */
function watch() {
  const times = window.times = { start: 0 } // the start of the navigation
  for (const type of ['click', 'visibilitychange']) window.addEventListener(type, ({ timeStamp }) => { times.start = timeStamp }, true)
  window.wanted = 'The last word'
  new window.MutationObserver(() => {
    const { wanted } = window
    const shown = document.querySelector('[role=log]') ?? document.getElementById('root') // the covered list has the last message too
    if (!wanted || !shown?.textContent.includes(wanted)) return
    window.wanted = undefined
    window.requestAnimationFrame(() => setTimeout(() => { times[wanted] = window.performance.now() - times.start }))
  }).observe(document, { subtree: true, childList: true, characterData: true })
}

if (process.env.MADANG_FIGURES === '1') {
  const world = useCluster()

  test('figures', async t => {
    const ann = await world.phone(t)
    const bob = await world.user('bob')
    const { page } = ann
    const node = world.nodes.at(-1)
    for (const [i, text] of numbered(200).entries()) await (await bob.create(`room-${i}`, { kind: 'private', name: `Room ${i}`, members: ['ann'] })).post(text)
    await fillRoom(node, 'bob', 'room-0', [...numbered(200), 'The word before', 'The last word'])
    await ann.logIn('ann')
    await ann.row('Room 0').click()
    await ann.bubble('The last word').waitFor()
    await shows(() => ann.query(`SELECT count(*), (SELECT count(*) FROM messages WHERE json LIKE '%The last word%') FROM rooms`), [[200, 1]])

    await page.addInitScript(watch)
    await (await page.context().newCDPSession(page)).send('Emulation.setCPUThrottlingRate', { rate: 4 })
    const idle = () => page.evaluate(() => new Promise(resolve => { window.requestIdleCallback(resolve) }))
    const timeOf = async text => (await page.waitForFunction(key => window.times[key], text, { polling: 500 })).jsonValue()
    async function measure(text, act) {
      await page.evaluate(wanted => { window.wanted = wanted }, text)
      await idle()
      await act()
      return timeOf(text)
    }

    const [starts, opens, resumes] = [[], [], []]
    await ann.setNetwork(false)
    for (let run = 0; run < runs; run++) {
      await ann.restart()
      starts.push(await timeOf('The last word'))
      opens.push(await measure('The word before', () => ann.row('Room 0').click()))
    }
    await ann.setNetwork(true)
    await shows(() => ann.network.sockets().length, 1)
    for (let run = 0; run < runs; run++) {
      await ann.setForeground(false)
      await shows(() => ann.network.sockets().length, 0)
      await fillRoom(node, 'bob', 'room-0', [...numbered(99), `End of run ${run}`])
      resumes.push(await measure(`End of run ${run}`, () => ann.setForeground(true)))
    }

    for (const [name, times] of [['an offline start shows 200 saved rooms', starts], ['a saved room opens', opens], ['a resume shows 100 missed messages', resumes]]) {
      const sorted = times.map(Math.round).sort((a, b) => a - b)
      t.diagnostic(`${name}: median ${sorted[runs >> 1]} ms, of ${sorted.join(', ')}`)
    }
  })
} else {
  test('figures', { skip: 'it only measures; set MADANG_FIGURES=1' }, () => {})
}

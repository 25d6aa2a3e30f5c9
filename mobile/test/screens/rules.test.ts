// The rules of the screens that need no rendering.

import type { Message } from '@madang/chat'
import { piecesOf } from '../../src/screens/links'
import { itemsOf } from '../../src/screens/room/items'
import { textsIn } from '../../src/screens/texts'
import { en } from '../../src/screens/texts/en'
import { darkTheme, lightTheme } from '../../src/screens/theme'
import { explain, nameOf, sentenceOf } from '../../src/screens/words'

test.each([
  ['see https://example.com/a?b=1, ok', ['https://example.com/a?b=1']],
  ['(www.example.com)', ['https://www.example.com']],
  ['HTTPS://example.com/a_(b)', ['https://example.com/a_(b)']],
  ['https://example.com에서 https://example.com/제주도', ['https://example.com', 'https://example.com/제주도']],
  ['https://example.com처럼', ['https://example.com']],
  ['main.py tel:123 javascript:alert(1) www.. https://.', []],
  ['https://example.com@example.org https://example.com\\a https://exa\u202emple.com', []],
])('the links of %s', (text, urls) => {
  const pieces = piecesOf(text)
  expect(pieces.flatMap(({ url }) => url ?? [])).toEqual(urls)
  expect(pieces.map(piece => piece.text).join('')).toBe(text)
})

const userOf = (id: string) => ({ id, name: id })
const messageOf = (key: string, from: string, time: string, event?: object) => ({ key, from: userOf(from), at: new Date(`2026-03-${time}`).getTime(), status: 'sent', event }) as Message

test('a writer, a pause, a day and the unread line each start a group', () => {
  const messages = [
    messageOf('a', 'ann', '01T23:50:01'), messageOf('b', 'ann', '01T23:50:59'), messageOf('c', 'ann', '01T23:51:00'), messageOf('d', 'ann', '01T23:59:00'),
    messageOf('e', 'ann', '02T00:00:00'), messageOf('f', 'ann', '02T00:00:01'), messageOf('g', 'bob', '02T00:00:02'),
  ]
  const items = itemsOf(messages, 'f')
  const keys = (flag: 'startsDay' | 'startsGroup' | 'hasTime') => items.flatMap(item => item[flag] ? item.message.key : []).join('')
  expect([keys('startsDay'), keys('startsGroup'), keys('hasTime')]).toEqual(['ea', 'gfeda', 'gfedcb'])
})

test('invitations by one user share a line', () => {
  const invited = (by: string, user: string) => messageOf(user, by, '01T10:00:00', { type: 'invited', user: userOf(user) })
  const items = itemsOf([invited('ann', 'bob'), invited('ann', 'cy'), invited('ann', 'di'), invited('bob', 'eve')], undefined)
  expect(items.map(({ message, others }) => sentenceOf(message, others, textsIn('ko')))).toEqual(['bob님이 eve님을 초대했습니다.', 'ann님이 bob님 외 2명을 초대했습니다.'])
})

test('the events of a managed room do not name the backend', () => {
  const sentence = (from: string, type: string, isManaged = true) => sentenceOf(messageOf('a', from, '01T10:00:00', { type, user: userOf('Mehmet') }), 0, en, isManaged)
  expect(['invited', 'removed', 'muted', 'frozen'].map(type => sentence('svc~app', type))).toEqual(['Mehmet joined', 'Mehmet left', 'Mehmet was muted', 'The chat was closed'])
  expect(Object.keys(en.events).map(type => sentence('svc~app', type)).filter(text => /\bapp\b/.test(text))).toEqual([])
  expect([sentence('ann', 'muted'), sentence('svc~app', 'muted', false)]).toEqual(['ann muted Mehmet', 'app muted Mehmet'])
})

test('unknown events and problems get general words', () => {
  expect(sentenceOf(messageOf('a', 'ann', '01T10:00:00', { type: 'constructor' }), 0, en)).toBe(en.otherEvent)
  expect([explain({ code: 'constructor', title: 'Why' }, en), explain(null, en)]).toEqual([en.otherProblem, en.otherProblem])
  expect(explain({ code: 'limit', title: 'You are in 9 rooms (limits.rooms_per_user).' }, en)).toBe(en.problems.limit)
})

/** luminanceOf follows WCAG 2.2, "relative luminance". */
function luminanceOf(colour: string): number {
  return [0.2126, 0.7152, 0.0722].reduce((sum, weight, i) => {
    const part = parseInt(colour.slice(1 + 2 * i, 3 + 2 * i), 16) / 255
    return sum + weight * (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4)
  }, 0)
}

test.each([lightTheme, darkTheme])('all text has a contrast of 4.5 (dark: $isDark)', theme => {
  const surfaces = [theme.background, theme.surface, theme.sheet, theme.wallpaper, theme.bubble]
  const pairs = [
    ...[theme.text, theme.secondaryText, theme.accent, theme.danger].flatMap(text => surfaces.map(surface => [text, surface])),
    ...theme.avatars.map(avatar => ['#ffffff', avatar]),
    [theme.onAccent, theme.accent], [theme.onDanger, theme.danger], [theme.onBubble, theme.bubble], [theme.onOwnBubble, theme.ownBubble],
  ]
  const contrastOf = (pair: string[]) => (Math.max(...pair.map(luminanceOf)) + 0.05) / (Math.min(...pair.map(luminanceOf)) + 0.05)
  expect(pairs.filter(pair => contrastOf(pair) < 4.5)).toEqual([])
})

test('a service without a name has that of its key', () => {
  expect(nameOf({ id: 'svc~shop', name: 'svc~shop' }, en)).toBe('shop')
})

// The rules of @madang/chat/display, in a process without a DOM.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  accountRightsOf, canJoin, canLeave, cut, findLinks, firstLines, headingOf, isForwarded, isSafeAddress, isService, isVoiceNote, partnerOf, previewOfRoom,
  rightsOf, rowsOf, textOfData,
} from '@madang/chat/display'

test('a link ends before a Korean particle, and misleading addresses are no links', () => {
  assert.deepEqual(findLinks('https://example.com처럼'), [{ start: 0, end: 19, href: 'https://example.com' }])
  assert.deepEqual(findLinks('main.py ann@example.com').map(({ href }) => href), ['mailto:ann@example.com'])
  assert.deepEqual(findLinks('hi @ann@example.com'), [])
  const misleading = ['javascript:1', 'https://a.com@b.org', 'https:///a@b.org', 'https://a.com\\b', 'https://a\u202e.com', 'https://a b']
  assert.deepEqual(misleading.filter(isSafeAddress), [])
})

test('rights follow the role, a freeze, a mute and a hold, and an admin has all', () => {
  const onHold = 'canModerate canManage canInvite canWrite'
  const all = `${onHold} canDeleteOthers canDeleteRoom`
  for (const [room, isAdmin, invite, wanted] of [
    [{}, false, 'members', ''],
    [{ peer: {} }, false, 'members', 'canWrite'],
    [{ role: 'member' }, false, 'members', 'canInvite canWrite'],
    [{ role: 'member' }, false, 'operators', 'canWrite'],
    [{ role: 'member', managed: true }, false, 'members', 'canWrite'],
    [{ kind: 'public' }, false, 'members', ''],
    [{ kind: 'private', managed: true }, false, 'members', ''],
    [{ kind: 'public', managed: true }, false, 'members', 'canWrite'],
    [{ kind: 'public', managed: true, frozen: true }, false, 'members', 'isFrozen'],
    [{ role: 'member', frozen: true }, false, 'members', 'isFrozen'],
    [{ role: 'member', muted: true }, false, 'members', 'isMuted'],
    [{ role: 'operator', frozen: true }, false, 'owners', 'canModerate canWrite canDeleteOthers'],
    [{ role: 'owner' }, false, 'owners', all],
    [{ role: 'owner', onHold: true }, true, 'owners', onHold],
    [{ role: 'member', frozen: true, muted: true }, true, 'owners', all],
  ]) {
    const rights = rightsOf(room, { isAdmin, values: { invite } })
    assert.equal(Object.keys(rights).filter((name) => rights[name] === true).join(' '), wanted, JSON.stringify(room))
  }
})

test('a run has at most 20 joins of one day', () => {
  const joins = Array.from({ length: 24 }, (_, i) => (
    { key: `k${i}`, from: { id: `u${i}` }, at: i < 23 ? 0 : 86_400_000, event: { type: 'joined' }, deleted: i === 22 }
  ))
  const { messages, runs } = rowsOf(joins)
  assert.deepEqual(messages.map(({ key }) => runs.get(key).length), [20, 2, 1])
})

test('a preview accepts any data, and does not name the peer', () => {
  assert.deepEqual(['a', { text: 'b' }, { text: 1 }, null].map(textOfData), ['a', 'b', undefined, undefined])
  assert.deepEqual([cut('a😀', 2, '…'), cut('a😀', 3, '…')], ['a…', 'a😀'])
  const last = { text: '', file: 'image/png', from: { id: 'bob' } }
  assert.deepEqual(previewOfRoom({ last }), { text: '', type: 'text', file: 'picture', writer: last.from })
  assert.equal(previewOfRoom({ last, peer: { id: 'bob' } }).writer, undefined)
})

test('a voice note needs its type and an audio file, and a forwarded message its flag', () => {
  for (const [type, file, wanted] of [['voice', 'audio/wav', true], ['text', 'audio/wav', false], ['voice', 'image/png', false], ['voice', undefined, false]]) {
    assert.equal(isVoiceNote({ type, files: file ? [{ type: file }] : [] }), wanted)
    assert.equal(previewOfRoom({ last: { text: '', type, file, from: { id: 'bob' } } }).isVoiceNote, wanted || undefined)
  }
  const messages = [{ meta: { forwarded: true } }, { meta: { forwarded: 'Ann' } }, { meta: { forwarded: true }, deleted: true }, {}]
  assert.deepEqual(messages.map(isForwarded), [true, false, false, false])
})

test('a managed room names its peer and its subject, and has no way out', () => {
  const peer = { id: 'bea', name: 'Bea' }
  assert.deepEqual(headingOf({ name: 'Red bike', peer }), { title: 'Bea', subject: 'Red bike' })
  assert.deepEqual(headingOf({ name: 'Bea', peer }), { title: 'Bea', subject: undefined })
  assert.deepEqual(headingOf({ name: 'Red bike' }), { title: 'Red bike', subject: undefined })
  assert.deepEqual([{ role: 'member' }, { role: 'member', managed: true }, { role: 'member', peer }, {}].map(canLeave), [true, false, false, false])
  assert.deepEqual([{ kind: 'public' }, { kind: 'public', managed: true }, { kind: 'public', role: 'member' }, {}].map(canJoin), [true, false, false, false])
  assert.deepEqual([{ id: 'svc~shop' }, peer].map(isService), [true, false])
})

test('only another user who still has an account is a partner', () => {
  const peer = { id: 'bea', name: 'Bea' }
  assert.equal(partnerOf({ peer }, 'ann'), peer)
  assert.deepEqual([partnerOf({ peer }, 'bea'), partnerOf({ peer, peerDeleted: true }, 'ann'), partnerOf({}, 'ann')], [undefined, undefined, undefined])
})

test('in a namespace of the backend only admins have rights outside of rooms', () => {
  const values = { createRooms: 'all', findUsers: 'all' }
  const granted = (rules) => new Set(Object.values(accountRightsOf({ values, isAdmin: false, ...rules })))
  assert.deepEqual(granted({ backendOnly: false }), new Set([true]))
  assert.deepEqual(granted({ backendOnly: true }), new Set([false]))
  assert.deepEqual(granted({ backendOnly: true, isAdmin: true }), new Set([true]))
})

test('a folded text has 30 lines, whatever ends them', () => {
  for (const end of ['\n', '\r\n', '\r', '\u2028']) {
    const lines = (count) => Array(count).fill('a').join(end)
    assert.equal(firstLines(lines(1400)), lines(30))
    assert.equal(firstLines(lines(31)), lines(30))
    assert.equal(firstLines(lines(30) + end), lines(30) + end)
  }
})

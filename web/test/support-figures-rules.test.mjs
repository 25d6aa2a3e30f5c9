// The pure modules of the screen Figures: words, CSV, time zones, and which records count.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runnerImport } from 'vite'

const load = async (name) => (await runnerImport(new URL(`../support/figures/${name}.ts`, import.meta.url).pathname)).module
const [{ calendarOf, daysUntil, knownZone }, { csvOf }, { Records }, { presentOf }, { duration, texts }, { topWords, wordsOf }] =
  await Promise.all(['calendar', 'csv', 'rounds', 'summary', 'texts', 'words'].map(load))

test('a Korean noun loses its particles and verb endings', () => {
  const forms = {
    배송: '배송 배송이 배송은 배송을 배송도 배송으로 배송까지 배송되나요 배송이요',
    환불: '환불로 환불하고 환불해주세요 환불받고 환불입니다',
    사이즈: '사이즈가 사이즈는 사이즈를 사이즈랑',
    매장: '매장에서 매장에서는 매장들이',
    옷: '옷이 옷을',
    고양이: '고양이 고양이가 고양이는',
    디스플레이: '디스플레이 디스플레이가',
    배송문의: '배송문의 배송문의는 배송문의드립니다',
    iphone: 'iPhone이 iPhone을',
  }
  for (const [noun, all] of Object.entries(forms)) {
    for (const form of all.split(' ')) assert.deepEqual(wordsOf(form), [noun], form)
  }
  assert.deepEqual(wordsOf('배송이'.normalize('NFD')), ['배송'])
})

test('numbers, addresses and stop words are no words', () => {
  for (const text of [
    '010-1234-5678 AB-1234 101동 3개 ４２', 'kim@shop.example https://shop.example/cart?item=shoes www.shop.example (shop.example/cart)',
    '안녕하세요 혹시 제가 어떻게 하면 되나요? 감사합니다 ㅠㅠ ㅋㅋㅋ 👍', 'Hello, I’m sorry, but I don’t know. Thanks!',
  ]) assert.deepEqual(wordsOf(text), [], text)
  assert.deepEqual(wordsOf('My PARCEL’s late (order #77)'), ['parcel', 'late', 'order'])
})

test('a top word needs two conversations', () => {
  const conversations = [['b', 'a', 'c', 'kim'], ['b', 'a', 'c'], ['c']].map((words) => new Set(words))
  assert.deepEqual(topWords(conversations, 9).map(Object.values), [['c', 3], ['a', 2], ['b', 2]])
  assert.equal(topWords(conversations, 2).length, 2)
})

test('text stays text in CSV', () => {
  for (const [cell, field] of [
    ['=1+1', `"'=1+1"`], ['+a', `"'+a"`], ['-a', `"'-a"`], ['@a', `"'@a"`], [' =a', `"' =a"`], ['＝a', `"'＝a"`], ['a;=b', `"a;'=b"`],
    ['a\n=b', `"a\n'=b"`], ['007', `"'007"`], ['1e5', `"'1e5"`], ['3-4', `"'3-4"`], ['say "a", b', '"say ""a"", b"'], ['a\r\nb', '"a\r\nb"'],
    ['김-민아', '"김-민아"'], [1.5, '1.5'], [0, '0'], [undefined, ''], [{ plain: '2027-01-31' }, '2027-01-31'],
  ]) assert.equal(csvOf([[cell, 1]]), `\ufeff${field},1\r\n`)
})

test('days and hours are those of the zone', () => {
  const local = (zone, time) => Object.values(calendarOf(zone)(Date.parse(time)))
  assert.deepEqual(local('Asia/Seoul', '2027-01-31T14:59:59Z'), ['2027-01-31', 23])
  assert.deepEqual(local('Asia/Seoul', '2027-01-31T15:00:00Z'), ['2027-02-01', 0])
  assert.deepEqual(local('Asia/Kathmandu', '2027-01-31T18:15:00Z'), ['2027-02-01', 0])
  assert.deepEqual(local('Europe/Berlin', '2027-03-28T01:00:00Z'), ['2027-03-28', 3]) // summer time begins
  assert.deepEqual(daysUntil('2028-03-01', 3), ['2028-02-28', '2028-02-29', '2028-03-01'])
  assert.equal(knownZone('No/Where'), knownZone(undefined))
})

test('a round counts once, and only records of the job count', () => {
  const records = new Records()
  const add = (user, type, data) => records.add({ seq: 1, ts: 9, type, from: { user }, data })
  const closed = { conversation: 'a', status: 'closed', from: 1, head: 3, queued: 5, answered: 6 }
  add('svc~support', 'rated', { conversation: 'a', close: 3, score: 4 }) // the two types are read side by side
  add('svc~support', 'closed', closed)
  add('svc~support', 'closed', closed)
  add('svc~support', 'closed', undefined) // deleted
  add('mina', 'closed', { ...closed, conversation: 'b' })
  add('mina', 'rated', { conversation: 'a', close: 3, score: 5 })
  const tickets = { a: { status: 'closed', from: 1, head: 3 }, c: { status: 'waiting', from: 2, head: 2, queued: 'x' }, d: { status: 'erase' } }
  assert.deepEqual(records.rounds(tickets, 77).map(({ conversation, at, outcome, score }) => [conversation, at, outcome, score]), [
    ['a', 5, 'answered', 4], ['c', 77, 'running', undefined],
  ])
})

test('the longest wait of a visitor who had an answer begins at the next question', () => {
  const tickets = {
    a: { status: 'waiting', queued: 700, asked: 100 }, b: { status: 'waiting', queued: 10, answered: 20, asked: 600 },
    c: { status: 'open', queued: 1 }, d: { status: 'bot' },
  }
  assert.deepEqual(presentOf(tickets, { mina: true, joon: false }, 1000), { waiting: 2, longestWait: 400, open: 1, onDuty: 1 })
  assert.deepEqual([0, 59_600, 228_000, 3_601_000, 90_000_000].map((ms) => duration(ms, texts.en)), ['0 s', '1 min', '3 min 48 s', '1 h', '1 d 1 h'])
})

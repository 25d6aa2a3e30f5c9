// What a screen built on the client library shows of each chat feature: while it happens, and however the state is reached again.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connect } from '@madang/chat'
import { SignJWT } from 'jose'
import { lines } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, shows, until } from './until.mjs'

const secret = 'a secret of the issuer in this test, long enough'
const claims = { zoe: { name: 'Zoë Park', picture: 'https://example.com/zoe.png' } }

const ids = ({ items }) => items.map((item) => (item.user ?? item).id)
const said = (feed) => feed.messages.filter(({ event }) => !event).map(({ data }) => data.text)
const listed = (chat, id) => until(() => chat.room(id).role, chat).then(() => chat.room(id))

// Each row has a room with its id, in which Ann is the owner and Bob a member. The screen is Bob's.
// act makes the state: with Ann's room, Bob's room on a phone, and the chats of other users. read returns what the screen shows.
// open returns one more object that the screen uses. reloads returns the resources without a topic. Rows with a namespace change its rules.
const rows = [
  {
    name: 'names and pictures from tokens',
    id: 'names',
    act: async ({ room, as }) => {
      await as('zoe')
      await room.invite('zoe')
    },
    open: (chat) => chat.findUsers('park'),
    read: (room, chat, found) => [room.memberList.items.at(-1)?.user, ids(found)],
    reloads: (chat, found) => [found],
    want: [{ id: 'zoe', name: 'Zoë Park', avatar: 'https://example.com/zoe.png' }, ['zoe']],
  },
  {
    name: 'a group that was created with members and attributes',
    id: 'group',
    settings: { name: 'The Group', members: ['bob', 'cat'], attributes: { topic: 'chess' } },
    read: (room) => [room.name, room.attributes, ids(room.memberList)],
    want: ['The Group', { topic: 'chess' }, ['ann', 'bob', 'cat']],
  },
  {
    name: 'a muted and pinned room, an archived one, and the badge',
    id: 'muted',
    namespace: 'badges',
    act: async ({ room, phone, as }) => {
      await phone.setNotify('none')
      await phone.arrange({ pinned: true })
      await room.post('not in the badge')
      const archived = await (await as('ann')).create('archived', { kind: 'private', members: ['bob'] })
      await (await listed(await as('bob'), 'archived')).arrange({ archived: true })
      await archived.post('not in the badge')
      await archived.post({ data: { text: 'in the badge' }, mentions: ['bob'] })
    },
    read: (room, chat) => [room.notify, room.notifyOwn, room.pinnedAt > 0, chat.room('archived').archived, chat.unread, chat.badge],
    want: ['none', 'none', true, true, 3, 1],
  },
  {
    name: 'a hidden direct room that a new message brings back',
    id: 'hidden',
    act: async ({ as }) => {
      const bob = await as('bob')
      for (const name of ['cat', 'dan']) {
        await (await as(name)).direct('bob').post('one')
        await (await listed(bob, `dm~bob~${name}`)).arrange({ hidden: true })
      }
      await (await as('dan')).direct('bob').post('two')
    },
    read: (room, chat) => ['cat', 'dan'].map((name) => [chat.direct(name).hidden, chat.direct(name).last?.text]),
    want: [[true, 'one'], [false, 'two']],
  },
  {
    name: 'unread mentions, after a read mark and edits',
    id: 'mentions',
    namespace: 'mentions',
    act: async ({ room, phone, as }) => {
      await (await as('bob')).inbox.markRead()
      const read = await room.post({ data: { text: 'read' }, mentions: ['bob'] })
      const withdrawn = await room.post({ data: { text: 'withdrawn' }, mentions: ['bob'] })
      const added = await room.post('added')
      phone.markRead(read.seq)
      room.edit(withdrawn, withdrawn.data, { mentions: [] })
      room.edit(added, added.data, { mentions: ['bob'], meta: { urgent: true } })
    },
    read: (room, chat) => [room.mentions, chat.inbox.unread, room.timeline.messages.slice(-2).map(({ mentions, meta }) => [mentions, meta])],
    want: [1, 1, [[[], undefined], [['bob'], { urgent: true }]]],
  },
  {
    name: 'a room that is marked as unread',
    id: 'marked',
    act: async ({ room, phone }) => {
      phone.markRead((await room.post('for later')).seq)
      await phone.markUnread()
    },
    read: (room) => [room.markedUnread, room.unread],
    want: [true, 0],
  },
  {
    name: 'a thread with a read and an unread answer',
    id: 'threads',
    act: async ({ room, phone }) => {
      const { seq } = await room.post('question')
      const first = await room.thread(seq).post('first')
      await room.thread(seq).post({ data: { text: 'second' }, inRoom: true })
      phone.thread(seq).markRead(first.seq)
    },
    read: (room) => {
      const question = room.timeline.messages.find(({ answers }) => answers)
      const thread = question && room.thread(question.seq)
      if (thread && !thread.root) thread.hold()
      const counts = [question, room.threads.items[0]].map((first) => [first?.answers.count, first?.answers.unread])
      return [said(room.timeline), counts, thread && said(thread), thread?.unread]
    },
    want: [['question', 'second'], [[2, 1], [2, 1]], ['first', 'second'], 1],
  },
  {
    name: 'events and the newest announcement',
    id: 'events',
    act: async ({ room }) => {
      await room.moderation.announce('old')
      await room.post('hello')
      await room.moderation.announce('new')
      await room.moderation.freeze(true)
    },
    read: (room) => [lines(room.timeline).slice(-4), room.announcement?.text, room.frozen],
    want: [['announced old', 'hello', 'announced new', 'frozen'], 'new', true],
  },
  {
    name: 'lists of bans and mutes, and the own mute',
    id: 'restricted',
    act: async ({ room }) => {
      await room.moderation.setRole('bob', 'operator')
      for (const name of ['cat', 'dan']) await room.moderation.ban(name)
      await room.moderation.unban('dan')
      await room.moderation.mute('bob', { seconds: 3600 })
    },
    read: (room) => [ids(room.moderation.bans), ids(room.moderation.mutes), room.muted, room.mutedUntil > Date.now()],
    want: [['cat'], ['bob'], true, true],
  },
  {
    name: 'rules, and invitations that wait, were accepted and declined',
    id: 'rules',
    namespace: 'rules',
    act: async ({ as }) => {
      const [admin, bob] = [await as('admin'), await as('bob')]
      await admin.rules.set({ createRooms: 'admins', acceptInvitations: true })
      for (const id of ['accepted', 'declined', 'waiting']) await admin.create(id, { kind: 'private', members: ['bob'] })
      await until(async () => await bob.invitations.reload() ?? bob.invitations.items.length === 3)
      await bob.invitations.decline('declined')
      await bob.invitations.accept('accepted')
      await assert.rejects(bob.create('mine', { kind: 'private' }), { code: 'forbidden' })
    },
    read: (room, chat) => [chat.rules.values.createRooms, chat.invitations.items.map(({ room, by }) => [room, by.id]), chat.room('accepted').role],
    reloads: (chat) => [chat.rules, chat.invitations],
    want: ['admins', [['waiting', 'admin']], 'member'],
  },
  {
    name: 'history that is hidden from a new member',
    id: 'joined',
    settings: { members: [] },
    opensLate: true,
    act: async ({ room }) => {
      await room.update({ history: 'joined' })
      await room.post('before')
      await room.invite('bob')
      await room.post('after')
    },
    read: (room) => [said(room.timeline), room.timeline.hasOlder, room.history, room.visibleFrom],
    want: [['after'], false, 'joined', 2],
  },
  {
    name: 'a history that the user has cleared',
    id: 'cleared',
    act: async ({ room, phone }) => {
      await room.post('before')
      await phone.clear()
      await room.post('after')
    },
    read: (room) => [lines(room.timeline), room.unread, room.last?.text],
    want: [['after'], 1, 'after'],
  },
  {
    name: 'forbidden words',
    id: 'filtered',
    namespace: 'words',
    act: async ({ room, phone, as }) => {
      const { rules } = await as('admin')
      await rules.set({ forbiddenWords: ['darn'] })
      await assert.rejects(phone.post('darn it'), { code: 'filtered' })
      await rules.set({ onForbidden: 'mask' })
      await room.post('darn it')
    },
    read: (room) => [said(room.timeline), room.last?.text],
    want: [['**** it'], '**** it'],
  },
  {
    name: 'users who hide their receipts and presence',
    id: 'private',
    namespace: 'privacy',
    settings: { members: ['bob', 'shy'] },
    act: async ({ room, phone, as }) => {
      const shy = await as('shy')
      await (await as('bob')).settings.setPrivacy({ hidePresence: true })
      await shy.call('room.join', { room: 'private' })
      await shy.settings.setPrivacy({ hidePresence: true })
      await shy.settings.setPrivacy({ hideReceipts: true })
      const { seq } = await phone.post('who reads this?')
      await shy.call('read', { room: 'private', seq })
      room.markRead(seq)
    },
    read: (room, chat) => [chat.settings.privacy, chat.user('shy').online, room.timeline.messages.at(-1)?.readBy.map(({ id }) => id)],
    want: [{ hideReceipts: false, hidePresence: true }, false, ['ann']],
  },
  {
    name: 'a search among members, and the room with oneself',
    id: 'found',
    settings: { members: ['bob', 'carl', 'cat'] },
    act: async ({ as }) => { await (await as('bob')).direct('bob').post('a note') },
    open: (chat) => chat.room('found').findMembers('CA'),
    read: (room, chat, found) => [ids(found), chat.direct('bob').peer.id, chat.direct('bob').members, chat.direct('bob').last?.text],
    want: [['carl', 'cat'], 'bob', 1, 'a note'],
  },
  {
    name: 'a deleted state key',
    id: 'state',
    act: async ({ room }) => {
      for (const key of ['gone', 'kept']) await room.setState(key, 1)
      await room.setState('gone', undefined)
    },
    read: (room) => [...room.state.keys()],
    want: ['kept'],
  },
]

let node, folder
const chats = []
const others = new Map()

// openChat calls wait before each connection.
async function openChat(user, namespace = 'chat', storage = memory(), wait = () => {}) {
  const login = async () => {
    await wait()
    const token = await new SignJWT({ ...claims[user], ...user === 'admin' && { roles: ['admin'] } })
      .setProtectedHeader({ alg: 'HS256' }).setSubject(`${namespace}/${user}`).setIssuedAt().setExpirationTime('1h').sign(Buffer.from(secret))
    return { user: `${namespace}/${user}`, token, expires_at: 0 }
  }
  const chat = connect({ url: node.url, login, storage })
  chats.push(chat)
  await until(() => chat.status === 'online', chat)
  return chat
}

// Device is one of Bob's devices. It has one chat for each namespace.
class Device {
  #chats = new Map()
  #screens = new Map()
  network = Promise.resolve() // connections wait for it

  constructor(storage = memory()) {
    this.storage = storage
  }

  async open(row) {
    if (!this.#chats.has(row.namespace)) this.#chats.set(row.namespace, openChat('bob', row.namespace, this.storage, () => this.network))
    const chat = await this.#chats.get(row.namespace)
    const room = await listed(chat, row.id)
    await room.timeline.open()
    const screen = { room, chat, more: row.open?.(chat) }
    row.read(room, chat, screen.more) // the first use loads the resources
    this.#screens.set(row, screen)
  }

  async check(row) {
    if (!this.#screens.has(row)) await this.open(row)
    const { room, chat, more } = this.#screens.get(row)
    await shows(async () => {
      for (const resource of row.reloads?.(chat, more) ?? []) await resource.reload()
      return row.read(room, chat, more)
    }, row.want, room.timeline)
  }

  async close() {
    for (const chat of this.#chats.values()) await (await chat).close()
  }
}

function otherChat(row, user) {
  const key = `${row.namespace}/${user}`
  if (!others.has(key)) others.set(key, openChat(user, row.namespace))
  return others.get(key)
}

async function create(row) {
  await (await otherChat(row, 'ann')).create(row.id, { kind: 'private', members: ['bob'], ...row.settings })
  if (!row.opensLate) await away.open(row)
}

async function play(row) {
  const as = (user) => otherChat(row, user)
  if (!row.opensLate) await first.open(row)
  const phone = row.opensLate ? undefined : await listed(await as('bob'), row.id)
  await row.act?.({ room: (await as('ann')).room(row.id), phone, as })
}

async function crash() {
  await node.kill()
  await until(() => chats.every(({ status }) => status === 'offline'))
  await node.run()
  for (const chat of chats) chat.reconnect()
}

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'madang-issuer-'))
  await writeFile(join(folder, 'secret'), secret)
  node = await start({ set: [`auth.jwt.hmac_secret_file=${join(folder, 'secret')}`] })
})
after(async () => {
  await Promise.all(chats.map((chat) => chat.forget()))
  await node.stop()
  await rm(folder, { recursive: true })
})

const [first, away, second, afterCrash] = Array.from({ length: 4 }, () => new Device())
const reloaded = new Device(first.storage)
let restoreNetwork

function checkRows(title, check, prepare = () => {}) {
  describe(title, { concurrency: true }, () => {
    before(prepare)
    for (const row of rows) test(row.name, () => check(row))
  })
}

checkRows('from the first load on', (row) => play(row).then(() => first.check(row)), async () => {
  await Promise.all(rows.map(create))
  away.network = new Promise((resolve) => { restoreNetwork = resolve })
  await crash()
})
checkRows('on a device that was offline meanwhile', (row) => away.check(row), () => restoreNetwork())
checkRows('on a second device', (row) => second.check(row))
checkRows('after a reload', (row) => reloaded.check(row), () => first.close())
checkRows('after the node was killed and restarted', (row) => afterCrash.check(row).then(() => reloaded.check(row)), crash)

// The app on the JavaScript library that the scenarios drive; app.mjs has its protocol.
// The library leaves the stored login to the app, so this does what the phone package does.
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { connect, logIn, logOut, register } from '@madang/chat'
import { createCache } from '@madang/chat/cache'
import { storedLogin, subjectOf } from '@madang/chat/login'
import { blobOf, FileMap, shelfOf, storageOf, vaultOf } from './javascript-store.mjs'

const { RIDE_URL: url, RIDE_DIR: dir, RIDE_TOKEN: issued } = process.env
const [logins, storage, shelf, vault] = ['login', 'storage', 'shelf', 'vault'].map((name) => new FileMap(dir, name))
const loadLogin = () => JSON.parse(logins.get(url) ?? 'null')
const saveLogin = (login) => { logins.set(url, JSON.stringify(login)) }
let chat, cache, room, thread, person, pushToken, problem, isCurrent, cheers, formerRows, firstUnread
let lastError = null
let isPaused = true

function start(isGuest = false) {
  const last = isGuest ? null : loadLogin()
  if (!last && !isGuest) return
  const ofIssuer = async () => ({ user: subjectOf(issued), token: issued, expires_at: Date.now() + 3_600_000 })
  const login = last?.renewal ? storedLogin(url, { load: loadLogin, save: saveLogin }) : ofIssuer
  cache = last && createCache(shelfOf(shelf), last.user)
  const own = chat = connect({ url, storage: storageOf(storage), ...last && { login, cache, user: last.user, vault: vaultOf(vault) } })
  own.on('problem', (reason) => { if (own.status === 'logged-out' && reason.isRevoked) logins.clear() })
  own.on('problem', ({ code }) => { lastError = code })
  if (isPaused) void own.pause()
  if (pushToken) own.push.setToken('apns', pushToken).catch(() => {})
}

async function forget() {
  const last = chat
  chat = room = undefined
  logins.clear()
  await last?.forget()
}

async function enter(login) {
  if (chat?.me.id && chat.me.id !== login.user.split('/').at(-1)) await forget()
  await chat?.close()
  await cache?.close()
  saveLogin(login)
  start()
}

function show(next) {
  if (next !== room) room?.close()
  room = next
  isCurrent = false
  problem = undefined
  cheers = {}
  next.on('cheer', (counts) => { for (const [name, count] of Object.entries(counts)) cheers[name] = (cheers[name] ?? 0) + count })
  // With saved messages, open returns before the room is current.
  next.open().then(() => chat.call('whoami')).then(() => { isCurrent = true }, (error) => { problem = error.code })
}

async function openFeed(text) {
  const [id, start] = text.split(' ')
  room ??= chat.room(id)
  const around = start === 'unread' ? room.readUntil + 1 : Number(start) || undefined
  await room.timeline.open(around)
  firstUnread = room.timeline.messages.find(({ seq, event }) => seq >= around && !event)
}

const textOf = (message) => message?.data?.text ?? null
const onlyText = (message) => typeof textOf(message) === 'string' ? textOf(message) : null
const find = (text) => [...room.messages, ...thread?.messages ?? []].findLast((message) => textOf(message) === text)
const having = (status, { messages = [] } = room ?? {}) => messages.filter((message) => message.status === status)
const idsOf = (users) => users.map(({ id }) => id)
const attachmentOf = (path, name = '사진 a+b&c.bin') => ({ name, data: blobOf(readFileSync(path)), original: path.endsWith('.original') })
const uploadOf = async (path) => (await room.post({ files: [attachmentOf(path)] })).files[0].id
const eventText = ({ type, text }) => text ? `*${type} ${text}` : `*${type}`

function newest() {
  const message = room.messages.at(-1)
  const reactions = Object.fromEntries(message?.reactions.map(({ emoji, count }) => [emoji, count]) ?? [])
  return message && { seq: message.seq, data: message.data, reactions, ...message.stream === 'open' && { open: true } }
}

function changedTexts() {
  const changed = room.messages.filter((message) => !formerRows?.includes(message))
  formerRows = room.messages
  return changed.map(textOf)
}

const actions = {
  logIn: async (user) => enter(user ? await logIn(url, user, 'x') : { user: subjectOf(issued), token: issued }),
  async signUp(user) {
    await register(url, { user, password: 'a long password 1' })
    await enter(await logIn(url, user, 'a long password 1'))
  },
  async logInAsGuest() {
    await chat?.close()
    await cache?.close()
    start(true)
  },
  async logOut() {
    const login = loadLogin()
    await forget()
    await logOut(url, login)
  },
  resume() {
    isPaused = false
    chat?.resume()
  },
  async pause() {
    isPaused = true
    await chat.pause()
    await cache?.flush()
  },
  push: (token) => { pushToken = token },
  open: async (id) => {
    if (/[/#+]/.test(id)) await chat.room(id).open() // It reports a bad id only here.
    show(chat.room(id))
  },
  openDirect: (user) => show(chat.direct(user)),
  openFeed,
  send: (text) => { room.send(text) },
  attach(text) {
    const [, path, caption] = /^(\S+) (.*)$/.exec(text)
    room.send({ text: caption, files: [attachmentOf(path, 'photo.bin')] })
  },
  attachAndSend(path) {
    actions.attach(`${path} photo`)
    room.send('text')
  },
  edit: (text) => room.edit(find(text), { text: `edited ${text}` }),
  delete: (text) => room.delete(find(text)),
  react: (text) => room.react(find(text), '👍', true),
  read: (text) => room.markRead(find(text).seq),
  retry: (text) => room.retry(find(text)),
  cancel(text) {
    room.discard(find(text))
    return true
  },
  type: () => room.startTyping(),
  loadOlder: () => room.older(),
  older: () => room.timeline.older(),
  newer: () => room.timeline.newer(),
  toNewest: () => room.timeline.open(),
  openThread: (text) => (thread = room.thread(find(text).seq)).open(),
  reply: (text) => { thread.send(text) },
  readThread: (text) => thread.markRead(find(text).seq),
  watch: (user) => { (person = chat.user(user)).on('change', () => {}) },
  join: async (id) => (await chat.call('room.join', { room: id })).role,
  block: async (user) => (await chat.call('blocks.add', { user })).user,
  setAvatar: (path) => chat.setAvatar(blobOf(readFileSync(path))),
  cheer: (name) => room.cheer(name),
  sendFile: async (path) => (await room.link(await uploadOf(path))).url,
  upload: (paths) => Promise.all(paths.split(' ').map(uploadOf)),

  status: () => ({ 'logged-out': 'loggedOut', connecting: 'offline' })[chat?.status ?? 'logged-out'] ?? chat.status,
  lastError: () => lastError,
  isBusy: () => chat.busy,
  isBehind: () => chat.behind,
  rooms: () => chat.rooms.map(({ id, unread }) => ({ room: id, unread })),
  unsent: () => chat.unsent,
  isCurrent: () => isCurrent,
  error: () => problem ?? room.open().then(() => null, ({ code }) => code),
  texts: () => having('sent').map(onlyText),
  newest,
  changedTexts,
  pending: () => room.messages.filter(({ status }) => status !== 'sent').map((message) => [textOf(message), message.status]),
  progress: (text) => find(text).files[0].progress ?? (find(text).seq ? 1 : 0),
  refusals: () => having('refused').map((message) => message.problem.code),
  typing: () => idsOf(room.typing),
  present: () => room.people && idsOf(room.people).sort(),
  isOnline: () => person.online,
  receipts: (text) => [idsOf(find(text).readBy), idsOf(find(text).unreadBy)],
  replies: () => thread.messages.filter(({ deleted }) => !deleted).map(textOf),
  counts: () => [thread.root?.answers?.count, thread.unread || null],
  feedTexts: () => having('sent', room.timeline).map((message) => message.event ? eventText(message.event) : textOf(message)),
  feedEnds: () => ({ hasOlder: room.timeline.hasOlder, hasNewer: room.timeline.hasNewer }),
  firstUnread: () => textOf(firstUnread),
  async details() {
    await room.memberList.load()
    const members = room.memberList.items.map(({ user }) => user.id).sort()
    return { members, pinned: room.pinned, slowMode: room.slowMode, isFrozen: room.frozen, isMuted: room.muted }
  },
  peerAvatar: (id) => new URL(chat.room(id).peer.avatar, url).href,
  viewers: () => room.viewers,
  cheers: () => cheers,
}

async function answer(order) {
  try {
    return { done: await actions[order.do](order.text ?? '') ?? null }
  } catch (error) {
    if (!error.code) throw error
    return { failed: error.code }
  }
}

start()
for await (const line of createInterface({ input: process.stdin })) {
  process.stdout.write(`${JSON.stringify(await answer(JSON.parse(line)))}\n`)
}

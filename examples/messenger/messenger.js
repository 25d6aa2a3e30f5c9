// A messenger on MQTT.js alone. docs/build/clients.md explains it.
/* global crypto, FormData */
import mqtt from 'mqtt'

const find = /** @type {(selector: string) => any} */ (document.querySelector.bind(document))
const make = (tag = 'p', fields = {}) => Object.assign(document.createElement(tag), fields)
const [rooms, messages, online, typing] = [new Map(), new Map(), new Set(), new Set()]
/** @type {import('mqtt').MqttClient} */ let client
let [me, room, typedAt] = ['', 'lobby', 0]

const publish = (topic = '', value = {}) => client.publish(`chat/${topic}`, JSON.stringify(value), { qos: 1 })
const call = (method = '', params = {}) => publish(`me/rpc/${method}`, { params })
const loadHistory = () => call('history', { room, view: 'chat' })
const filters = () => ['msg/+', 'live/typing/+', 'occupancy'].map(part => `chat/rooms/${room}/${part}`)

function draw() {
  const list = [...rooms.values()].map(({ room: id, name, peer, unread }) => {
    const title = peer ? `${online.has(peer.user) ? '●' : '○'} ${peer.user}` : name || id
    return make('button', { textContent: unread ? `${title} (${unread})` : title, onclick: () => open(id) })
  })
  const sorted = [...messages.values()].sort((a, b) => a.seq - b.seq)
  const lines = sorted.map(({ from, data }) => make('p', { textContent: `${from?.user}: ${data?.text ?? '…'}` }))
  find('#rooms').replaceChildren(...list)
  find('#messages').replaceChildren(...lines)
  find('#typing').textContent = typing.size > 0 ? `${[...typing].join(', ')} typing…` : ''
  const row = rooms.get(room)
  const isSeen = row?.unread > 0 && sorted.at(-1)?.seq > (row.read ?? 0) && !document.hidden
  if (isSeen) publish(`rooms/${room}/read`, { seq: (row.read = sorted.at(-1).seq) })
}

function open(next = room) {
  if (!/^([\w.:-]{1,128}|dm(~[\w.:@|=-]{1,60}){2})$/.test(next)) return (find('#hint').value = 'Not a valid room name.')
  if (next !== room) client.unsubscribe(filters())
  find('#title').textContent = room = next
  for (const known of [messages, typing]) known.clear()
  find('#hint').value = find('#present').textContent = ''
  draw()
  client.subscribe(filters(), { qos: 1 }) // Subscribe first and load second, so that no message falls in between.
  if (me) call('room.join', { room })
  loadHistory()
}

function receive(topic = '', payload = '') {
  const [, area, id, kind, , user] = topic.split('/')
  if (area === 'rooms' && id !== room) return
  if (kind === 'live') return user !== me && (payload ? typing.add(user) : typing.delete(user))
  const value = JSON.parse(payload)
  const error = id === 'error' ? value : value.error
  const isNews = area === 'me' && error && (error.code !== 'not_found' || error.cid) // A new room has no history yet.
  if (isNews) find('#status').textContent = error.detail ?? error.title
  if (area === 'users') return value.status === 'online' ? online.add(id) : online.delete(id)
  if (kind === 'occupancy') find('#present').textContent = `${value.users} here`
  if (kind === 'msg' && (value.type === 'edit' || value.type === 'delete')) loadHistory()
  for (const entry of kind === 'msg' ? [value] : (value.result?.messages ?? [])) {
    if (entry.room === room && entry.type === 'text') messages.set(entry.seq, entry) // A repeat replaces itself.
  }
  if (topic !== 'chat/me/changes') return
  if (value.reset) rooms.clear()
  for (const row of value.rooms) rooms[row.removed ? 'delete' : 'set'](row.room, row)
}

function connect({ user = '', password = '' }) {
  const login = (me = user) !== '' ? { username: user, password } : {}
  const session = { clientId: crypto.randomUUID(), clean: !me, properties: { sessionExpiryInterval: me ? 3600 : 0 } }
  const retries = { reconnectOnConnackError: true, resubscribe: false, queueQoSZero: false }
  client = mqtt.connect('ws://127.0.0.1:8080/mqtt', { protocolVersion: 5, ...login, ...session, ...retries })
  client.on('connect', ({ sessionPresent }) => {
    find('#status').textContent = me || 'Guest'
    for (const part of ['#login', 'main']) find(part).hidden = part === '#login'
    if (sessionPresent) return loadHistory() // The session has kept the subscriptions, and delivers what was missed.
    client.subscribe(['chat/me/reply', 'chat/me/error', ...(me ? ['chat/me/changes', 'chat/users/+/presence'] : [])])
    open()
  })
  client.on('offline', () => (find('#status').textContent = 'Offline'))
  client.on('error', error => {
    find('#status').textContent = error.message
    if ('code' in error && [0x86, 0x87].includes(error.code)) client.end() // The login is refused.
  })
  client.on('message', (topic, payload) => {
    receive(topic, payload.toString())
    draw()
    if (topic.includes('/msg/') || topic.endsWith('/reply')) find('#messages').lastChild?.scrollIntoView()
  })
}

/** @type {(selector: string, use: (fields: any) => void) => void} */
const onSubmit = (selector, use) =>
  find(selector).addEventListener('submit', (/** @type {any} */ event) => {
    use(Object.fromEntries(new FormData(event.target)))
    event.target.reset()
  })
onSubmit('#login', connect)
onSubmit('#open', ({ room: id }) => open(id[0] === '@' ? `dm~${[me, id.slice(1)].sort().join('~')}` : id))
onSubmit('#send', ({ text }) => publish(`rooms/${room}/send`, { cid: crypto.randomUUID(), data: { text } }))
find('#send').addEventListener('input', () => {
  if (!me || Date.now() - typedAt < 3000) return
  typedAt = Date.now()
  client.publish(`chat/rooms/${room}/live/typing/${me}`, '1') // At QoS 0, because a late value would be wrong.
})
document.addEventListener('visibilitychange', draw)

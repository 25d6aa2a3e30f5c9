// Pictures on a disk, against a real node.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { createHash, randomBytes } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { connect, logIn } from '@madang/chat'
import { png, startBrittleLink, startGate } from '../../web/test/files.mjs'
import { start } from '../../web/test/madang.mjs'
import { shows, until } from '../../web/test/until.mjs'
import { memoryDatabases } from './database.mjs'
import { importBuilt } from './built.mjs'

const { pictureURI, vaultOf } = await importBuilt('pictures')
const { openSaved } = await importBuilt('saved')
const { AbortController, Blob, FormData: WebFormData } = globalThis

// These two take what React Native's do: a file only as bytes or as a plain object with a uri, and only with a type.
globalThis.FormData = class {
  parts = []
  append(name, part) { this.parts.push([name, part]) }
}
globalThis.XMLHttpRequest = class {
  upload = {}
  #stop = new AbortController()
  #headers = {}
  open(method, url) { Object.assign(this, { method, url }) }
  setRequestHeader(name, value) { this.#headers[name] = value }
  abort() { this.#stop.abort() }
  send(body) { this.#send(body).then(this.onload, this.onerror) }
  async #send(given) {
    const read = (file, type) => {
      assert.ok(type)
      if (file instanceof Uint8Array) return file
      assert.ok(Object.hasOwn(file, 'uri'))
      return new Blob([readFileSync(new URL(file.uri))])
    }
    const body = given?.parts ? new WebFormData() : given && read(given, this.#headers['Content-Type'])
    for (const [name, part] of given?.parts ?? []) body.append(name, read(part, part.type), part.name)
    const answer = await fetch(this.url, { method: this.method, headers: this.#headers, body, signal: this.#stop.signal })
    Object.assign(this, { status: answer.status, responseText: await answer.text() })
  }
}

const node = await start()
after(() => node.stop())

// openPhone returns a phone whose app the test starts, behind a gate.
async function openPhone(t, user, target = node) {
  const root = mkdtempSync(join(tmpdir(), 'madang-phone-'))
  t.after(() => rmSync(root, { recursive: true }))
  let home = join(root, 'v1')
  mkdirSync(home)
  const folder = () => ({
    add(name, uri) {
      if (phone.isFull) throw new Error('no space left')
      copyFileSync(new URL(uri), join(home, name))
    },
    find: (name) => existsSync(join(home, name)) ? pathToFileURL(join(home, name)).href : undefined,
    read: (name, offset, length) => readFileSync(join(home, name)).subarray(offset, offset + length),
    remove: (name) => rmSync(join(home, name), { force: true }),
    clear() { for (const name of readdirSync(home)) this.remove(name) },
  })
  const [gate, databases] = [await startGate(t, target), await memoryDatabases()]
  const { url } = gate
  const phone = {
    gate,
    copies: () => readdirSync(home).length,
    pick(width) {
      const [path, bytes] = [join(root, `${width}.png`), png(width, 10)]
      writeFileSync(path, bytes)
      const uri = pathToFileURL(path).href
      return { name: `${width}.png`, data: { __proto__: { uri, type: 'image/png', size: bytes.length } } } // like expo's File
    },
    update() { renameSync(home, home = join(root, 'v2')) },
    async start() {
      const saved = await openSaved(databases, url, user)
      const vault = phone.vault = vaultOf({ url, pictures: { folder } }, saved, user)
      const chat = connect({ url, user, login: () => logIn(node.url, user, 'x'), storage: saved.storage, vault })
      t.after(() => chat.forget())
      await until(() => chat.status !== 'connecting', chat)
      return chat
    },
  }
  const chat = await phone.start()
  const room = await chat.create(`of-${user}`, { kind: 'private' })
  await room.open()
  return { phone, chat, room }
}

const widthsIn = async (room) => (await room.files.load(), room.files.items.map(({ width }) => width))

test('an unsent picture survives a restart and an update, and arrives once', async (t) => {
  const { phone, chat, room } = await openPhone(t, 'ann')
  phone.gate.setOffline(true)
  await until(() => chat.status === 'offline', chat)
  const picture = phone.pick(30)
  room.send({ files: [picture] })
  assert.equal(phone.copies(), 1, 'the app can end as soon as send returns')
  await chat.close()
  rmSync(new URL(picture.data.uri))
  phone.update()

  const again = (await phone.start()).room(room.id)
  const opened = again.open()
  await until(() => again.messages.at(-1)?.files[0]?.local, again)
  assert.deepEqual(readFileSync(new URL(pictureURI(again.messages.at(-1).files[0].local))), png(30, 10))
  phone.gate.setOffline(false)
  await opened
  await shows(phone.copies, 0)
  assert.deepEqual([await widthsIn(again), phone.gate.uploads], [[30], ['30.png']])
})

test('the upload reads the copy when the system has deleted the original', async (t) => {
  const { phone, chat, room } = await openPhone(t, 'bob')
  await chat.pause()
  const picture = phone.pick(31)
  const posted = room.post({ files: [picture] })
  await shows(phone.copies, 1)
  rmSync(new URL(picture.data.uri))
  chat.resume()
  assert.equal((await posted).files[0].width, 31)
})

test('a film of 20 MB with a poster passes a link that breaks after each 3 MB, for at most 30 MB', async (t) => {
  const link = await startBrittleLink(t, [node])
  const { phone, room } = await openPhone(t, 'gus', link)
  const { uri } = phone.pick(41).data
  const content = Buffer.concat([Buffer.alloc(16), randomBytes(20e6 - 16)])
  writeFileSync(new URL(uri), content)
  const film = { data: { uri, type: 'video/mp4', size: content.length }, poster: phone.pick(42).data }
  const { files: [file] } = await room.post({ files: [film] })
  t.diagnostic(`${link.bytes} bytes and ${link.breaks} breaks`)
  assert.deepEqual([file.sha256, file.thumb], [createHash('sha256').update(content).digest('hex'), true])
  assert.ok(link.breaks >= 6, 'the whole file has taken the link')
  assert.ok(link.bytes <= 30e6)
})

test('a large file whose copy has become shorter is refused', async (t) => {
  const { phone, room } = await openPhone(t, 'hal')
  const { uri } = phone.pick(43).data
  await assert.rejects(room.post({ files: [{ data: { uri, type: 'video/mp4', size: 2e6 } }] }), { code: 'file_lost' })
})

test('a discard and a logout delete the copies', async (t) => {
  const { phone, chat, room } = await openPhone(t, 'cat')
  phone.gate.hold(({ upload }) => upload)
  const first = room.send({ files: [phone.pick(32), phone.pick(33)] })
  room.send({ files: [phone.pick(34)] })
  await shows(phone.copies, 3)
  room.discard(first)
  await shows(phone.copies, 1)
  room.send({ files: [phone.pick(35)] })
  await chat.forget()
  assert.equal(phone.copies(), 0)
})

test('a start deletes a copy whose message was never stored', async (t) => {
  const { phone, chat } = await openPhone(t, 'fay')
  await chat.close()
  await phone.vault.set('of-fay/killed', [phone.pick(40)])
  assert.equal(phone.copies(), 1)
  await phone.start()
  await shows(phone.copies, 0)
})

test('a full disk is a problem, and the picture is still sent', async (t) => {
  const { phone, chat, room } = await openPhone(t, 'dan')
  const codes = []
  chat.on('problem', ({ code }) => codes.push(code))
  phone.isFull = true
  await room.post({ files: [phone.pick(36)] })
  assert.deepEqual([codes, await widthsIn(room)], [['not_saved'], [36]])
})

test('a file on the disk can be a poster or an avatar', async (t) => {
  const { phone, chat, room } = await openPhone(t, 'eve')
  const clip = phone.pick(37)
  writeFileSync(new URL(clip.data.uri), 'no picture')
  const { files: [file] } = await room.post({ files: [{ ...clip, poster: phone.pick(38).data }] })
  assert.deepEqual([file.size, file.thumb], [10, true])
  await chat.setAvatar(phone.pick(39).data)
  await until(() => chat.me.avatar, chat)
  assert.throws(() => room.send({ files: [{ data: { uri: 'file:///x' } }] }), { code: 'bad_payload' })
})

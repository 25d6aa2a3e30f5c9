/** @jest-environment ./test/environment.js */

import { disk } from '../cache-disk'

import { logIn, type Chat } from '@madang/chat'
import { fireEvent, screen } from '@testing-library/react-native'
import { Image, Modal } from 'react-native'
import { RoomView } from '../../src'
import { cacheFolder } from '../../src/expo/picture-cache'
import { keeperOf } from '../../src/session/keeper'
import { network } from '../network'
import { find, gone, group, hold, newPhone, password, person, press, sees, show, type, until } from './stage'

const { outside } = globalThis as unknown as {
  outside: { fetch: typeof fetch; png: (width: number, height: number) => Uint8Array<ArrayBuffer> }
}

interface Picture {
  props: { source: { uri: string }; onError: () => void }
}

// The other images are icons.
const pictures = () =>
  (screen.UNSAFE_queryAllByType(Image) as Picture[])
    .map(({ props }) => props)
    .filter(({ source }) => !source.uri.startsWith('data:'))
const kindOf = (uri: string) => uri.replace(/^file:.*\/[\w-]+\./, '')
const shows = (...kinds: string[]) =>
  until(() => {
    expect(
      pictures()
        .map(({ source }) => kindOf(source.uri))
        .sort(),
    ).toEqual(kinds)
  })
const stores = (...kinds: string[]) =>
  until(() => {
    expect([...disk.files.keys()].map(kindOf).sort()).toEqual(kinds)
  })

async function fetchContent(url: string): Promise<string> {
  const answer = await fetch(url)
  if (!answer.ok) throw new Error(`response has status: ${answer.status}`)
  return answer.text()
}

/** album returns a room in which Bob, who has an avatar, has sent a picture. Ann is a member. */
async function album() {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const [id, phone] = [await group(bob, 'Album', ann), newPhone({ cacheFolder })]
  const { token } = await logIn(phone.url, bob.me.id, password)
  const upload = async (method: string, path: string) => {
    const headers = { Authorization: `Bearer ${token}` }
    const answer = await outside.fetch(`${phone.url}/api/v1/${path}`, { method, headers, body: outside.png(900, 600) })
    if (!answer.ok) throw new Error(await answer.text())
    return (await answer.json()) as { id: string }
  }
  await upload('PUT', `users/${bob.me.id}/avatar`)
  const file = await upload('POST', `rooms/${id}/files?name=sea.png`)
  const sent = await outside.fetch(`${phone.url}/api/v1/rooms/${id}/messages`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' },
    body: JSON.stringify({ type: 'text', data: {}, files: [file.id] }),
  })
  expect(await sent.json()).toHaveProperty('seq')
  disk.serve = fetchContent
  const open = () => show(<RoomView room={id} />, { as: ann, phone })
  return { bob, id, phone, open }
}

async function deleteLast(chat: Chat, id: string): Promise<void> {
  const room = chat.room(id)
  await room.open()
  for (const message of room.messages.slice(-1)) room.delete(message)
}

test('pictures and avatars load once, show at an offline start, and go with the logout', async () => {
  const { phone, open } = await album()
  await open()
  await shows('avatar.jpg', 'preview.jpg')
  phone.setForeground(false)
  await until(() => {
    expect(keeperOf(phone).state().chat?.status).toBe('offline')
  })
  phone.setForeground(true)

  network.set('down')
  await open()
  await sees(/^No connection/)
  await shows('avatar.jpg', 'preview.jpg')
  await press('Photo')
  await shows('avatar.jpg', 'preview.jpg', 'preview.jpg')
  network.set('up')
  phone.changeNetwork()
  await shows('avatar.jpg', 'png', 'preview.jpg')
  expect(disk.requests).toHaveLength(3)

  await show(null, { phone })
  await keeperOf(phone).logOut()
  expect(disk.names()).toEqual([])
})

test('the picture of a deleted message leaves the disk when the app goes to the background', async () => {
  const { bob, id, phone, open } = await album()
  await open()
  await stores('avatar.jpg', 'preview.jpg')
  await deleteLast(bob, id)
  await sees(/deleted/)
  phone.setForeground(false)
  await stores('avatar.jpg')
})

test('a failed download is repeated with the next network, a deleted copy loads again, and a damaged one goes', async () => {
  const { phone, open } = await album()
  disk.serve = () => Promise.reject(new Error('timeout'))
  await open()
  await find('Photo')
  await until(() => {
    expect([new Set(disk.requests).size, disk.names()]).toEqual([2, []])
  })
  await shows()

  disk.serve = fetchContent
  phone.changeNetwork()
  await shows('avatar.jpg', 'preview.jpg')
  const failPreview = () => {
    for (const { source, onError } of pictures()) if (kindOf(source.uri) === 'preview.jpg') onError()
  }
  disk.files.clear()
  failPreview()
  await stores('preview.jpg')
  await shows('avatar.jpg', 'preview.jpg')
  failPreview()
  await shows('avatar.jpg')
  expect(disk.names()).toEqual([])
})

test('the caption of a picture can be removed', async () => {
  const { bob, id, phone } = await album()
  const room = bob.room(id)
  await room.open()
  for (const message of room.messages) room.edit(message, { text: 'The sea' })
  await show(<RoomView room={id} />, { as: bob, phone })
  await hold(/The sea/)
  await press('Edit')
  await type('Write a message', '')
  await press('Save')
  await until(() => {
    expect(room.messages.at(-1)).toMatchObject({ status: 'sent', data: { text: '' }, files: [{ name: 'sea.png' }] })
  })
})

test('the back button closes the viewer, and the room stays', async () => {
  const { open } = await album()
  await open()
  await press('Photo')
  await find('Close')
  // While a Modal is open, Android gives the button to it instead of BackHandler.
  fireEvent(screen.UNSAFE_getByType(Modal), 'requestClose')
  await gone('Close')
  await screen.findByLabelText('Write a message')
})

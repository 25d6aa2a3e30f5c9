/** @jest-environment ./test/environment.js */

import { logIn } from '@madang/chat'
import { Linking } from 'react-native'
import { RoomList, RoomView } from '../../src'
import { group, newPhone, password, person, press, sees, show, until } from './stage'

const { outside } = globalThis as unknown as { outside: { fetch: typeof fetch } }

test('a forwarded voice note has its label, is named in the list, and opens as a file', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const [id, phone] = [await group(bob, 'Notes', ann), newPhone()]
  const { token } = await logIn(phone.url, bob.me.id, password)
  const headers = { Authorization: `Bearer ${token}` }
  const body = 'RIFF\0\0\0\0WAVEfmt '
  const upload = await outside.fetch(`${phone.url}/api/v1/rooms/${id}/files`, { method: 'POST', headers, body })
  const file = (await upload.json()) as { id: string }
  await outside.fetch(`${phone.url}/api/v1/rooms/${id}/messages`, {
    method: 'POST',
    headers: { ...headers, 'Content-Type': 'application/json' },
    body: JSON.stringify({ type: 'voice', data: {}, meta: { forwarded: true }, files: [file.id] }),
  })

  await show(<RoomList onOpen={() => undefined} />, { as: ann, phone })
  await sees('Bob: Voice message')
  await show(<RoomView room={id} />, { as: ann, phone })
  await sees('Forwarded')
  await until(async () => {
    await press('Voice message') // The link may still be loading.
    expect(jest.mocked(Linking).openURL.mock.lastCall?.[0]).toContain(`/files/${file.id}?link=`)
  })
})

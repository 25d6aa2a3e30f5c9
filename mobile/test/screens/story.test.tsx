/** @jest-environment ./test/environment.js */

// The rows of a room show each entry of the recorded story.

import { connect, type Client } from '@madang/chat'
import { ChatProvider } from '@madang/chat/react'
import { act, render, screen } from '@testing-library/react-native'
import { Madang } from '../../src'
import { Header, Screen } from '../../src/screens/parts/screen'
import type { Scene } from '../../src/screens/room/context'
import { itemsOf } from '../../src/screens/room/items'
import { MessageRow } from '../../src/screens/room/message-row'
import { en } from '../../src/screens/texts/en'
import { mockPhone } from '../phone'

interface Entry {
  seq: number
  type: string
  deleted?: true
}

interface Recording {
  story: { rooms: Record<string, { history: { timeline: { messages: Entry[] } } }> }
  typesOfApps: string[]
  clientOf: (rooms: object) => Client & { deliver: (topic: string, payload: object) => void }
  wordsOf: (entry: Entry) => string[]
}

const { outside } = globalThis as unknown as { outside: { recording: Recording } }
const { story, typesOfApps, clientOf, wordsOf } = outside.recording
const standIn = new RegExp(`${en.unknownMessage}|${en.otherEvent}|undefined|\\[object|(svc|guest|deleted)~`)
const actions = { showMenu: jest.fn(), showPerson: jest.fn(), showPicture: jest.fn(), jumpTo: jest.fn() }

function checkRow(entry: Entry): void {
  if (entry.deleted) expect(screen.root).toHaveTextContent(en.deletedMessage, { exact: false })
  else if (typesOfApps.includes(entry.type)) expect(screen.root).toHaveTextContent(en.unknownMessage, { exact: false })
  else expect(screen.root).not.toHaveTextContent(standIn)
  expect(screen.root).toHaveTextContent(/\w/)
  for (const words of wordsOf(entry)) expect(screen.root).toHaveTextContent(words, { exact: false })
}

test.each(Object.entries(story.rooms))('each entry of %s has its row', async (id, { history }) => {
  const chat = connect({ mqtt: clientOf(story.rooms) })
  const [room, phone] = [chat.room(id), mockPhone()]
  await room.timeline.open()
  const scene: Scene = { chat, room, blocked: undefined, renderMessage: undefined, ...actions }
  try {
    for (const entry of history.timeline.messages) {
      const messages = room.timeline.messages.filter(({ seq }) => seq === entry.seq)
      const rows = itemsOf(messages, undefined).map(item => (
        <MessageRow key={entry.seq} {...item} startsDay={false} scene={scene} quoted={undefined} isMarked={false} />
      ))
      render(
        <Madang phone={phone} language="en">
          <ChatProvider chat={chat}>
            <Screen>{rows}</Screen>
          </ChatProvider>
        </Madang>,
      )
      await act(() => Promise.resolve())
      checkRow(entry)
      screen.unmount()
    }
  } finally {
    await chat.close()
  }
})

test('the header says so while the node is behind', async () => {
  const client = clientOf(story.rooms)
  const chat = connect({ mqtt: client })
  render(
    <Madang phone={mockPhone()} language="en">
      <ChatProvider chat={chat}>
        <Screen>
          <Header title="Chats" />
        </Screen>
      </ChatProvider>
    </Madang>,
  )
  try {
    for (const behind of [false, true, false]) {
      await act(async () => {
        client.deliver('chat/me/node', { behind })
        await new Promise(resolve => chat.on('change', resolve))
      })
      expect(screen.queryAllByText(en.behind)).toHaveLength(behind ? 1 : 0)
    }
  } finally {
    screen.unmount()
    await chat.close()
  }
})

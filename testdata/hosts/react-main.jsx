// A shop in React. Its chat is in a modal dialog, and it lists each shortcut that has fired.
import { ChatProvider, Inbox, UnreadBadge } from '@madang/chat/react'
import * as Dialog from '@radix-ui/react-dialog'
import { useState } from 'react'
import { createRoot } from 'react-dom/client'
import { useHotkeys } from 'react-hotkeys-hook'

function Shop() {
  const [shortcuts, setShortcuts] = useState('')
  useHotkeys('g, f2', ({ key }) => setShortcuts((fired) => fired + key), { preventDefault: true })
  return (
    <ChatProvider ssr url={import.meta.env.VITE_MADANG_URL} login="/api/chat-token">
      <output>{shortcuts}</output>
      <p id="badge" style={{ height: 32, '--madang-main': '#fee500' }}><UnreadBadge /></p>
      <Dialog.Root>
        <Dialog.Trigger>Open the chat</Dialog.Trigger>
        <Dialog.Portal>
          <Dialog.Overlay style={{ position: 'fixed', inset: 0, background: '#0008' }} />
          <Dialog.Content aria-describedby={undefined} style={{ position: 'fixed', inset: 16, background: 'white' }}>
            <Dialog.Title>Messages</Dialog.Title>
            <Dialog.Close>Close the chat</Dialog.Close>
            <Inbox theme="light" header={<a href="/orders">Your orders</a>} />
          </Dialog.Content>
        </Dialog.Portal>
      </Dialog.Root>
    </ChatProvider>
  )
}

createRoot(document.getElementById('app')).render(<Shop />)

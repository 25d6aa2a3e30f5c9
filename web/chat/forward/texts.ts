// The texts of the dialog that forwards a message. They load with it.
import { useTexts } from '../../ui/context'
import { withOwn } from '../../ui/texts/own'

const en = {
  title: 'Forward message',
  search: 'Search your chats',
  rooms: 'Forward to',
  cannotWrite: 'You can’t send messages here.',
  downloading: 'Downloading files',
  downloadFailed: 'Couldn’t download the files, so nothing was forwarded. Check your connection and try again.',
  gone: 'This message is no longer available, so nothing was forwarded. Choose another message.',
  queued: (rooms: string) => `Forwarding to ${rooms}`,
  refused: (room: string, reason: string) =>
    `Not forwarded to ${room}. ${reason} Open the chat to try again or discard the message.`,
}

export function useForwardTexts(): typeof en {
  return withOwn(en, useTexts(), 'forwardForm.')
}

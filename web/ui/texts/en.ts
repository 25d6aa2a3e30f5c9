const plural = new Intl.PluralRules('en')
export const count = (n: number, one: string, many: string) => `${n.toLocaleString('en')} ${plural.select(n) === 'one' ? one : many}`

export const en = {
  code: 'en',

  // buttons
  messages: 'Messages',
  cancel: 'Cancel',
  close: 'Close',

  // a room
  newMessages: 'New messages',
  toNewest: 'To the newest message',
  moreBelow: (n: number) => count(n, 'new message', 'new messages'),
  messageFrom: (who: string, at: string) => `${who}, ${at}`,
  said: (who: string, text: string) => `${who}: ${text}`,
  manyNew: (n: number) => count(n, 'new message', 'new messages'),
  showAll: 'Show all',
  edited: 'edited',
  deletedMessage: 'This message was deleted.',
  unknownMessage: (type: string) => `Message of the type “${type}”`,
  earlierMessage: 'Earlier message',

  // delivery
  waiting: 'Waiting to be sent',
  sent: 'Sent',
  delivered: 'Delivered',
  readBy: (n: number, names: readonly string[]) => n > 3 ? `Read by ${n}` : `Read by ${names.join(', ')}`,
  refused: 'Not sent',
  retry: 'Try again',
  discard: 'Discard',

  // actions on a message
  react: 'React',
  reactions: (emoji: string, n: number) => `${emoji} ${count(n, 'reaction', 'reactions')}`,
  reply: 'Reply',
  edit: 'Edit',
  delete: 'Delete',
  deleteAsk: 'Delete this message for everybody?',
  pin: 'Pin',
  unpin: 'Unpin',
  copy: 'Copy the text',
  actions: 'Actions',

  // the composer
  write: 'Write a message',
  writeTo: (room: string) => `Message ${room}`,
  send: 'Send',
  emoji: 'Emoji',
  replyingTo: (who: string) => `Reply to ${who}`,
  editing: 'Edit message',
  save: 'Save',
  mention: 'People to mention',

  more: 'Show more',

  answerLost: 'The connection was lost. Check whether this had its effect before you try again.',
  problem: {
    unauthenticated: 'The user name or the password is wrong.',
    token_expired: 'Your login has ended. Log in again.',
    guest_read_only: 'Guests can only read here. Log in to write.',
    not_member: 'You are not a member of this room.',
    muted: 'You are muted in this room and cannot write at the moment.',
    banned: 'You are banned from this room.',
    room_frozen: 'The room is frozen. Only its owners and operators can write.',
    slow_mode: 'The room is in slow mode. Wait a little before you write again.',
    rate_limited: 'Too many requests. Wait a little and try again.',
    too_large: 'The message is too long. Make it shorter.',
    forbidden: 'You may not do this.',
    not_found: 'This does not exist, or you may not see it.',
    conflict: 'This name is taken. Choose another one.',
    expired: 'This message has waited for too long. Do you still want to send it?',
    no_answer: 'The server does not answer. Check the connection and try again.',
  } as Record<string, string>,
}

export type Texts = typeof en

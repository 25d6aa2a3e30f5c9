import type { FileKind } from '@madang/chat/display'

const plural = new Intl.PluralRules('en')
export const count = (n: number, one: string, many: string) => `${n.toLocaleString('en')} ${plural.select(n) === 'one' ? one : many}`

const list = new Intl.ListFormat('en')
const until = (end: string) => end && ` until ${end}`
const was = (user: string) => `${user} ${user === 'You' ? 'were' : 'was'}`
const roles: Record<string, string> = { owner: 'an owner', operator: 'an operator' }
const kinds = { picture: 'Picture', video: 'Video', audio: 'Audio', file: 'File' }

export const en = {
  code: 'en',

  // buttons
  messages: 'Messages',
  cancel: 'Cancel',
  close: 'Close',
  changePassword: 'Change password',

  // a room
  newMessages: 'New messages',
  toNewest: 'Jump to latest',
  moreBelow: (n: number) => count(n, 'new message', 'new messages'),
  messageFrom: (who: string, at: string) => `${who}, ${at}`,
  said: (who: string, text: string) => `${who}: ${text}`,
  manyNew: (n: number) => count(n, 'new message', 'new messages'),
  showAll: 'Show all',
  edited: 'edited',
  forwarded: 'Forwarded',
  voiceNote: 'Voice message',
  stop: 'Stop',
  stopped: 'stopped',
  interrupted: 'interrupted',
  deletedMessage: 'This message was deleted.',
  brokenMessage: 'This message cannot be shown.',
  // An app's own text can show the type. This one does not, because the sender chooses it, and no filter reads it.
  unknownMessage: (() => 'Unsupported message') as (type: string) => string,
  earlierMessage: 'Earlier message',
  agent: 'Support', // an agent of a support desk who has no display name
  deletedUser: 'Deleted account',
  today: 'Today',
  yesterday: 'Yesterday',
  loadingPart: 'Loading…',

  roomEvent: {
    you: (_name: string, isSubject: boolean): string => isSubject ? 'You' : 'you',
    people: (names: readonly string[], others: number) => list.format(others ? [...names, count(others, 'other', 'others')] : names),
    joined: (...[people]: [people: string, count: number]) => `${people} joined`,
    invited: (by: string, people: string) => `${by} invited ${people}`,
    left: (by: string) => `${by} left`,
    removed: (by: string, user: string) => `${by} removed ${user}`,
    banned: (by: string, user: string, end: string) => `${by} banned ${user}${until(end)}`,
    unbanned: (by: string, user: string) => `${by} unbanned ${user}`,
    muted: (by: string, user: string, end: string) => `${by} muted ${user}${until(end)}`,
    unmuted: (by: string, user: string) => `${by} unmuted ${user}`,
    role: (by: string, user: string, role: string) => (
      `${by} made ${by === 'You' && user === 'you' ? 'yourself' : user} ${roles[role] ?? 'a regular member'}`
    ),
    frozen: (by: string) => `${by} froze the room. Only owners and operators can send messages`,
    unfrozen: (by: string) => `${by} unfroze the room`,
    slow: (by: string, time: string) => `${by} set slow mode to ${time}`,
    slowEnded: (by: string) => `${by} turned off slow mode`,
    pinned: (by: string) => `${by} pinned a message`,
    unpinned: (by: string) => `${by} unpinned a message`,
    restored: 'This room was restored from a backup. Some messages may be missing',
    other: 'The room was updated',
    withReason: (sentence: string, reason: string) => `${sentence} (reason: ${reason})`,
    announcement: 'Announcement',
  },

  // These name no actor. They are for what the backend does in a managed room.
  backendEvent: {
    banned: (user: string, end: string) => `${was(user)} banned${until(end)}`,
    unbanned: (user: string) => `${was(user)} unbanned`,
    muted: (user: string, end: string) => `${was(user)} muted${until(end)}`,
    unmuted: (user: string) => `${was(user)} unmuted`,
    role: (user: string) => `${user} got a new role`,
    frozen: 'The chat was closed',
    unfrozen: 'The chat was reopened',
    slow: 'Slow mode was changed',
    min_level: 'The minimum level for writing was changed',
    no_repeats: 'The rule for repeated messages was changed',
    cleared: 'Recent messages were cleared',
    pinned: 'A message was pinned',
    unpinned: 'A message was unpinned',
  },

  threadLink: {
    replies: (n: number) => count(n, 'reply', 'replies'),
    unread: (n: number) => `${n.toLocaleString('en')} new`,
    reply: 'Reply in thread',
    write: 'Reply…',
    origin: 'Replied to a thread',
    alsoToRoom: 'Also send to the room',
    alsoSent: 'Also sent to the room',
  },

  // delivery
  waiting: 'Waiting to be sent',
  sent: 'Sent',
  delivered: 'Delivered',
  receipt: {
    title: 'Read receipts',
    read: 'Read',
    unread: 'Not read yet',
    unreadBy: (n: number) => `Not read by ${count(n, 'member', 'members')}`,
  },
  refused: 'Not sent',
  retry: 'Try again',
  discard: 'Discard',
  cancelSending: 'Cancel sending',
  logoutDropsUnsent: (n: number) => `If you log out now, ${count(n, 'unsent message', 'unsent messages')} will be deleted.`,
  logOutAnyway: 'Log out anyway',
  cannotLoad: 'Couldn’t load this. Check your connection.',
  tryAgain: 'Try again',

  // actions on a message
  react: 'React',
  reactions: (emoji: string, n: number) => `${emoji} ${count(n, 'reaction', 'reactions')}`,
  reply: 'Reply',
  edit: 'Edit',
  delete: 'Delete',
  deleteAsk: 'Delete this message for everyone?',
  pin: 'Pin',
  report: 'Report',
  unpin: 'Unpin',
  forward: 'Forward',
  copy: 'Copy text',
  copyLink: 'Copy link',
  copyCode: 'Copy code',
  textCopied: 'Text copied',
  linkCopied: 'Link copied',
  copyByHand: 'Select and copy',
  markAsUnread: 'Mark as unread',
  whoGave: 'See who reacted',
  reactionsTitle: 'Reactions',
  actions: 'Message actions',

  // the composer
  write: 'Write a message',
  writeTo: (room: string) => `Message ${room}`,
  send: 'Send',
  emoji: 'Emoji',
  replyingTo: (who: string) => `Replying to ${who}`,
  editing: 'Edit message',
  save: 'Save',
  tooLong: (n: number) => `Too long by ${count(n, 'character', 'characters')}`,
  mention: 'People to mention',
  mentionAll: 'Notify everyone',
  youAreMuted: (end: string) => `You can’t send messages because you’re muted in this room${until(end)}.`,
  masked: 'Some words or links aren’t allowed here, so they were replaced with *.',

  files: {
    label: (kind: FileKind, n: number) => n === 1 ? kinds[kind] : count(n, '', `${kind === 'audio' ? 'file' : kind}s`),
    attach: 'Attach files',
    caption: 'Add a caption',
    uploading: 'Uploading',
    cancel: 'Cancel sending',
    viewer: 'Pictures and videos',
    shared: 'Files',
    gone: 'No longer available',
    // These replace the general texts of the same codes.
    problem: {
      too_large: 'This file is too large.',
      limit: 'You’ve used up your storage. Delete some files first.',
      unsupported: 'Files can’t be sent here.',
    },
  },

  picker: {
    search: 'Search emoji',
    results: 'Search results',
    nothing: 'No emoji found',
    tone: 'Change skin tone',
    failed: 'Couldn’t load all emoji. Check your connection and reload the page.',
    categories: {
      recent: 'Recently used',
      smileys: 'Smileys & emotion',
      people: 'People & body',
      nature: 'Animals & nature',
      food: 'Food & drink',
      travel: 'Travel & places',
      activities: 'Activities',
      objects: 'Objects',
      symbols: 'Symbols',
      flags: 'Flags',
    },
  },

  more: 'Show more',

    answerLost: 'The connection was lost. Check whether this went through before you try again.',
  nameInUse: 'This name is already taken. Choose another one.',
  userIsBanned: 'This user is banned from the room. Unban them first.',
  badUserName: 'A user name can have up to 60 letters (a–z), numbers, periods, underscores and hyphens.',
  otherProblem: 'Something went wrong. Try again.',
  // By the error codes of the broker and of the library.
  problem: {
    unauthenticated: 'Incorrect user name or password.',
    token_expired: 'Your session has expired. Log in again.',
    token_expiring: 'Your session is about to expire. Log in again to stay connected.',
    guest_read_only: 'Guests can only read here. Log in to send messages.',
    not_member: 'You’re not a member of this room.',
    muted: 'You can’t send messages because you’re muted in this room.',
    banned: 'You’re banned from this room.',
    room_frozen: 'This room is frozen. Only owners and operators can send messages.',
    slow_mode: 'Slow mode is on. Wait a moment before you send another message.',
    rate_limited: 'Too many requests. Wait a moment and try again.',
    too_large: 'This is too long. Shorten it and try again.',
    filtered: 'This message has a word or link that isn’t allowed here.',
    level_too_low: 'Only users with a higher level can write here right now.',
    repeated: 'You just sent this message. Write something different.',
    bad_payload: 'The server couldn’t accept this. Check what you entered.',
    cid_conflict: 'This message couldn’t be sent. Discard it and write it again.',
    conflict: 'This can’t be done right now. Check whether something has changed.',
    not_found: 'This doesn’t exist, or you don’t have access to it.',
    forbidden: 'You don’t have permission to do this.',
    unsupported: 'The server doesn’t support this yet. Ask an admin to update it.',
    limit: 'A limit has been reached. Remove something first, or ask an admin.',
    no_quorum: 'The server is temporarily unavailable. Try again in a moment.',
    suspended: 'This chat service is suspended. Try again later.',
    moved: 'This chat has moved. Ask an admin for its new address.',
    storage_full: 'The server is out of storage. Try again later, or tell an admin.',
    outcome_unknown: 'The server didn’t confirm this. Check whether it went through.',
    internal: 'Something went wrong on the server. Try again.',
    file_lost: 'The file is no longer on this device. Send it again.',
    not_saved: 'This browser could not save your unsent messages. Keep this page open until they are sent.',
    too_old: 'This message has been waiting for a long time. Do you still want to send it?',
    refused: 'The server didn’t accept this.',
    closed: 'The chat was closed. Reload the page.',
    offline: 'Can’t reach the server. Check your connection and try again.',
  },
}

// The texts of the moderators' actions that the panels, the menu of a message and the live layout share.
export const moderationEn = {
  mute: {
    action: 'Mute',
    title: (who: string) => `Mute ${who}?`,
    effect: 'They can still read, but can’t send messages.',
  },
  ban: {
    action: 'Ban',
    title: (who: string) => `Ban ${who}?`,
    effect: 'They’re removed from the room and can’t read or rejoin it.',
  },
  sharedEffect: 'This applies to all chats that share these members.',
  duration: 'Duration',
  reason: 'Reason (optional, shown in the room)',
  untilLifted: 'Until lifted',
  deleteRecent: 'Delete their recent messages',
  keepMessages: 'Keep all',
  until: (end: string) => `Until ${end}`,
  lists: {
    bans: { title: 'Banned users', empty: 'No one is banned.', lift: 'Unban' },
    mutes: { title: 'Muted users', empty: 'No one is muted.', lift: 'Unmute' },
    invited: { title: 'Pending invitations', empty: 'No pending invitations.', lift: 'Revoke' },
  },
  slowMode: 'Slow mode',
  off: 'Off',
  freeze: 'Freeze room',
  unfreeze: 'Unfreeze room',
}

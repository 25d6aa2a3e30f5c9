// The dialogs of the user's account. These texts load with them.
export const account = {
  picture: 'Picture URL',
  pictureHint: (host: string) => `Only pictures on ${host} can be shown.`,

  noContacts: 'No contacts yet.',
  addContact: 'Add contact',
  removeContact: 'Remove',
  sendRequestTo: 'Send a request to',
  isPending: 'Request sent',
  isRequested: 'Wants to add you',

  sendReceipts: 'Send read receipts',
  sendReceiptsHint: 'Others can see that you’ve read their messages.',
  showOnline: 'Show when you’re online',
  showOnlineHint: 'Others can see that you’re online, and when you were last active.',
  blocked: 'Blocked users',
  noBlocked: 'You haven’t blocked anyone. You can block people from their profile.',
  unblock: 'Unblock',

  thisDevice: 'This device',
  activeNow: 'Active now',
  lastActive: (time: string) => `Last active ${time}`,
  logOutAsk: (device: string) => `Log out of ${device}?`,
  logOutOthers: 'Log out of all other devices',
  logOutOthersAsk: 'Log out of all other devices?',

  rule: {
    createRooms: { label: 'Who can create rooms', values: { all: 'Everyone', admins: 'Admins only' } },
    invite: { label: 'Who can invite to a room', values: { members: 'All members', operators: 'Owners and operators', owners: 'Owners only' } },
    writeToStrangers: { label: 'Who can start a direct chat', values: { all: 'Everyone', contacts: 'Contacts only' } },
    findUsers: { label: 'Who appears in search', values: { all: 'Everyone', registered: 'Registered users only', none: 'No one' } },
    acceptInvitations: { label: 'Invitations must be accepted', hint: 'People join a room only after they accept.' },
    forbiddenWords: { label: 'Blocked words', hint: 'One per line. A * at the start or end matches the rest of a word.' },
    forbiddenLinks: { label: 'Blocked links', hint: 'One domain per line, such as example.com. A * alone blocks all links.' },
    onForbidden: { label: 'If a message has a blocked word or link', values: { refuse: 'Don’t send the message', mask: 'Replace it with ***' } },
  },
}

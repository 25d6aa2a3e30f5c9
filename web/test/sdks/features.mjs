// Each scenario tests one of these features, and runs for all five clients unless the feature has an exception.
// The matrix in docs/build/clients.md is generated from this table.
const forBots = 'Python is for bots, which have no screen.'

export const clients = { javascript: 'JavaScript', python: 'Python', kotlin: 'Kotlin', swift: 'Swift', dart: 'Dart' }

export const features = {
  waitingFiles: { title: 'Files wait in the outbox', except: { python: forBots } },
  savedViews: { title: 'Receipts and previews at an offline launch', except: { python: forBots } },
  feeds: { title: 'Open a room at the first unread message or a search hit', except: { python: forBots } },
  roomList: { title: 'Room list with unsent messages, pinned rooms and the badge', except: { python: forBots } },
  details: { title: 'Members, pins, settings and events of a room', except: { python: forBots } },
  profiles: { title: 'Sign-up and profile pictures', except: { python: forBots } },
  guests: { title: 'Guests, with the viewer count and cheers', except: { python: forBots } },
  stableRows: { title: 'Unchanged messages stay equal', except: { python: forBots } },
}

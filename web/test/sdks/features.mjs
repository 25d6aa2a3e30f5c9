// Each scenario tests one of these features, and runs for all five clients unless the feature has an exception.
// No exception may concern safety: a library that leaks or keeps what the others protect has a bug.
// The matrix in docs/build/clients.md is generated from this table.
const forBots = 'Python is for bots, which have no screen.'
const hasSmallestPart = 'The smallest part has 16 kB. Below that, the upload fails with `too_large`.'

export const clients = { javascript: 'JavaScript', python: 'Python', kotlin: 'Kotlin', swift: 'Swift', dart: 'Dart' }

export const features = {
  messages: { title: 'Messages, edits, deletions, reactions, read marks and typing' },
  outbox: { title: 'An outbox that survives a kill' },
  refusals: { title: 'Waits after a temporary refusal, and keeps a refused message' },
  filterLimit: { title: 'Reports a subscription that the node refuses for a limit' },
  bans: { title: 'A ban empties the open room' },
  erasures: { title: "An erased user's messages leave the open room and its saved copy" },
  savedMessages: { title: 'Saved messages at an offline launch' },
  uploads: { title: 'Uploads that resume' },
  uploadLimits: { title: 'Uploads wait for a slot, and shrink their parts after a 413' },
  parallelUploads: { title: 'Several uploads at once', except: { javascript: 'The outbox sends one file at a time.' } },
  tinyParts: {
    title: 'Parts below 16 kB for a strict proxy',
    except: { javascript: hasSmallestPart, python: hasSmallestPart },
  },
  tls: { title: 'TLS' },
  busyNodes: { title: 'Waits for a busy node' },
  suspension: { title: 'Keeps its login and its outbox while the namespace is suspended' },
  failover: { title: 'Leaves a dead node, and one that is behind' },
  restores: { title: 'Outlasts an empty node and a restore' },
  newAddress: { title: 'The outbox follows its cluster to a new address' },
  keyRotation: { title: 'A key rotation at the issuer logs nobody out' },
  logins: { title: 'A logout or a revocation deletes the data' },
  ownToken: { title: "Another user's token sends nothing" },
  boundChat: {
    title: 'A change of the user needs a new login call',
    except: { javascript: "The token callback is the login call. The chat drops the former user's rooms, and continues as the new user." },
  },
  loginCall: {
    title: 'A login call that reports its failure',
    except: { python: 'A Python chat logs in when it connects, and retries.' },
  },
  redirects: { title: 'A password follows no redirect' },
  tokenStaysHome: { title: 'A stored refresh token never goes to a new address' },
  locations: { title: 'A file whose location the node cannot remove needs `original`' },
  presence: { title: 'Receipts, typing and presence of others', except: { python: forBots } },
  threads: { title: 'Thread views', except: { python: forBots } },
  streams: { title: 'Shows a stream while it grows', except: { python: forBots } },
  waitingFiles: { title: 'Files wait in the outbox', except: { python: forBots } },
  fileOrder: {
    title: 'A text waits up to 10 s for an earlier file of its room',
    except: { python: 'The outbox has no files. A program awaits `upload`, and its messages keep the order of the calls.' },
  },
  uploadFaults: {
    title: 'A waiting file is sent again after status 500',
    except: { javascript: 'The message counts as refused, and the user can retry it.', python: forBots },
  },
  savedViews: {
    title: 'Receipts and previews at an offline launch',
    except: { javascript: 'Pictures are links, which the browser or the image loader caches.', python: forBots },
  },
  feeds: { title: 'Open a room at the first unread message or a search hit', except: { python: forBots } },
  roomList: {
    title: 'Room list that counts waiting and refused messages',
    except: { javascript: 'The list has pinned rooms and the badge, but only an open room shows its outbox.', python: forBots },
  },
  details: { title: 'Members, pins, settings and events of a room', except: { python: forBots } },
  profiles: { title: 'Sign-up and profile pictures', except: { python: forBots } },
  guests: { title: 'Guests, with the viewer count and cheers', except: { python: forBots } },
  stableRows: { title: 'Unchanged messages stay equal', except: { python: forBots } },
}

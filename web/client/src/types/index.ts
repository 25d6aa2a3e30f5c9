// The public types of the library. README.md explains them with examples.

export type * from './account.js'
export type * from './base.js'
export type * from './chat.js'
export type * from './files.js'
export type { Vault as FileStore } from './files.js'
export type * from './login.js'
export type * from './messages.js'
export type * from './push.js'
export type * from './room.js'

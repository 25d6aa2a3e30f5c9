import type { Resources } from '../resource.js'
import type { Store } from '../store.js'
import type { Chat, Login } from '../types/index.js'

/** PushHost is what push needs of its chat. */
export interface PushHost {
  readonly chat: Pick<Chat, 'me' | 'status' | 'rooms' | 'badge' | 'settings' | 'on'>
  readonly resources: Resources
  readonly connection: { readonly login: Login | null | undefined; isStopped(): boolean }
  readonly storage: Storage | undefined
  /** The part of the storage that all users of the node share. Its key "push" has the browser's subscription. */
  readonly store: Store
  namespace(): string
}

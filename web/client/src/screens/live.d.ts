// The bundle of web/chat/live/screens.ts.
import type { MountLive, MountOwnedLive } from '../embedding.js'

export declare const mountLive: MountLive
export declare const mountOwnedLive: MountOwnedLive

// The bundle of web/chat/live/mount.tsx.
import type { MountLive } from '../embedding.js'

export declare const mountLive: MountLive

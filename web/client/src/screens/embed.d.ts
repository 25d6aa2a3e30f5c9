// The bundle of web/chat/embed.tsx.
import type { MountScreens } from '../embedding.js'

export declare const mountScreens: MountScreens

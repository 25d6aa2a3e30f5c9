// Stands in for ui/events.tsx in the panel's build. The panel's feed leaves out the events of a room, so it starts without their code.
import { later } from './later'

export const EventLine = later(async () => (await import('../../ui/events')).EventLine)
export const Announcement = later(async () => (await import('../../ui/events')).Announcement)

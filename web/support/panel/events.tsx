// Stands in for ui/events.tsx in the panel's build. The panel's feed leaves out the events of a room, so it starts without their code.
import { loadPart } from '@madang/chat/parts'
import { later } from './later'

const load = () => loadPart(() => import('../../ui/events'), 'EventLine')

export const EventLine = later(async () => (await load()).EventLine)
export const Announcement = later(async () => (await load()).Announcement)

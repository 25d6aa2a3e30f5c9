import type { Room } from '@madang/chat'
import { rightsOf, type Rights } from '@madang/chat/display'
import { useChat, useSnapshot } from '@madang/chat/react'

export const useRights = (room: Room): Rights => rightsOf(room, useSnapshot(useChat().rules))

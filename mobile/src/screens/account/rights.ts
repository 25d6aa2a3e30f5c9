import { accountRightsOf, type AccountRights } from '@madang/chat/display'
import { useChat, useSnapshot } from '@madang/chat/react'

export const useAccountRights = (): AccountRights => accountRightsOf(useSnapshot(useChat().rules))

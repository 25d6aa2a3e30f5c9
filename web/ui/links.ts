import { isSafeAddress } from '@madang/chat/display'

// safeAddress returns the target of a link with its host in ASCII, or undefined if the text must not become one.
export const safeAddress = (text: string): string | undefined => isSafeAddress(text) && URL.canParse(text) ? new URL(text).href : undefined

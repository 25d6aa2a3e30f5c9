import { isSafeAddress } from '@madang/chat/display'
import { parseAddress } from './parse-address'

// safeAddress returns the target of a link with its host in ASCII, or undefined if the text must not become one.
export const safeAddress = (text: string): string | undefined => isSafeAddress(text) ? parseAddress(text)?.href : undefined

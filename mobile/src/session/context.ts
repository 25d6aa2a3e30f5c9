// What <Madang> gives to its children.

import type { Problem } from '@madang/chat'
import { createContext, useCallback, useContext, useEffect, useInsertionEffect, useRef, useSyncExternalStore } from 'react'
import type { Phone, PushList } from '../phone'
import type { PictureCache } from '../picture-cache'
import { Navigation } from './navigation'

export interface Registration {
  user: string
  password: string
  name?: string
  /** A registration token, if the broker requires one. */
  token?: string
}

export interface Session {
  /** A user is logged in also without a network. The hooks of the chat work only in that status. */
  readonly status: 'starting' | 'logged-out' | 'logged-in'
  /** Why the last login has ended, unless the user ended it here. */
  readonly problem: Problem | undefined
  /** With an own issuer, logIn calls phone.login and ignores its arguments. */
  readonly logIn: (user?: string, password?: string) => Promise<void>
  /** register creates the user and logs them in. */
  readonly register: (user: Registration) => Promise<void>
  /** logOut deletes the user's data from the phone. Without a network, the broker learns of it later. */
  readonly logOut: () => Promise<void>
  /** deleteAccount erases the user, and their messages unless the broker must keep them. If a password is given, it must be right. */
  readonly deleteAccount: (password?: string) => Promise<void>
  /** enablePush asks for the permission to notify, and returns whether the user gave it. Call it after a tap. */
  readonly enablePush: () => Promise<boolean>
  readonly isPushOn: boolean
}

export const PhoneContext = createContext<Phone | undefined>(undefined)
export const SessionContext = createContext<Session | undefined>(undefined)
export const PictureCacheContext = createContext<PictureCache | undefined>(undefined)
export const NavigationContext = createContext(new Navigation())

function provided<T>(value: T | undefined): T {
  if (!value) throw new Error('The hooks and screens of @madang/react-native need a <Madang> above their component.')
  return value
}

export function usePhone(): Phone {
  return provided(useContext(PhoneContext))
}

export function useSession(): Session {
  return provided(useContext(SessionContext))
}

/** useShownRoom hides the banners of a room while the component is mounted. */
export function useShownRoom(id: string, isShown = true): void {
  const navigation = useContext(NavigationContext)
  useEffect(() => isShown ? navigation.show(id) : undefined, [navigation, id, isShown])
}

/**
 * useNotificationTap calls open with the room of each tapped notification, also of a tap before the component mounted.
 * It calls openList for an invitation or a contact request.
 */
export function useNotificationTap(open: (room: string) => void, openList?: (list: PushList) => void): void {
  const navigation = useContext(NavigationContext)
  const latest = useRef({ open, openList })
  useInsertionEffect(() => {
    latest.current = { open, openList }
  })
  useEffect(() => navigation.onTap(tap => {
    if (typeof tap === 'string') latest.current.open(tap)
    else latest.current.openList?.(tap.list)
  }), [navigation])
}

export function useIsInForeground(): boolean {
  const { lifecycle } = usePhone()
  const subscribe = useCallback((changed: () => void) => lifecycle.onForeground(changed), [lifecycle])
  return useSyncExternalStore(subscribe, () => lifecycle.isInForeground())
}

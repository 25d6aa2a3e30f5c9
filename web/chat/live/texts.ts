// The texts of the live layout.
import { useMemo } from 'preact/hooks'
import { useTexts } from '../../ui/context'
import type { Texts } from '../../ui/texts'
import { withOwn } from '../../ui/texts/own'

// The number selects the plural form. It comes second, because the texts of apps expect the formatted count first.
type Count = [shown: string, count: number]

const en = {
  title: 'Live chat',
  replay: 'Chat replay',
  viewers: (...[shown]: Count) => `Watching: ${shown}`,
  empty: 'No messages yet.',
  logIn: 'Log in to chat',
  loginFailed: 'Couldn’t log you in, so you’re reading as a guest. Trying again…',
  connecting: 'Connecting…',
  skipping: 'Skipping messages to keep up',
  closed: 'The chat is closed.',
  slowMode: (time: string) => `Slow mode: ${time}`,
  wait: (time: string) => `You can send again in ${time}`,
  muted: 'You’re muted.',
  mutedFor: (reason: string) => `You’re muted: ${reason}`,
  bannedFor: (reason: string) => `You’re banned: ${reason}`,
  minLevelOn: (level: string) => `Level ${level} and up`,
  noRepeatsOn: 'No repeats',
  cheer: 'Send a heart',
  pinned: 'Pinned message',
  badge: { owner: 'Host', operator: 'Moderator', admin: 'Admin', service: 'Official' },
  level: (level: string) => `Level ${level}`,
  tools: 'Moderator tools',
  reports: 'Reports',
  noReports: 'No open reports.',
  reportCount: (...[shown]: Count) => `Reports: ${shown}`,
  dismiss: 'Dismiss',
  minLevel: 'Who can write',
  everyone: 'Everyone',
  refuseRepeats: 'Block repeated messages',
  allowRepeats: 'Allow repeated messages',
  clear: 'Clear chat',
  clearEffect: 'This deletes the recent messages of all viewers. Messages from moderators stay.',
}

export type LiveTexts = typeof en

export const liveTextsOf = (t: Texts): LiveTexts => withOwn(en, t, 'live.')

export function useLiveTexts(): LiveTexts {
  const t = useTexts()
  return useMemo(() => liveTextsOf(t), [t])
}

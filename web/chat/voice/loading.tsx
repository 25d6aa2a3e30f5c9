// Connects voice notes to the feed and the composer. The player and the recorder load on first use.
import type { Chat, FileLimits } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { signal, type Signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import type { ComposerRecorder, RecorderSlot } from '../../ui/composer'
import type { VoiceNoteProps } from '../../ui/files/attached'
import { Card } from '../../ui/files/card'
import { IconButton } from '../../ui/icons'
import { usePart } from '../../ui/part'
import { useApp, useTexts } from '../context'
import { maxDurationFor } from './wav'

export function VoiceNote(props: VoiceNoteProps) {
  const part = usePart(() => import('./player'), 'MessagePlayer')
  if (part === 'failed') return <Card {...props} />
  return part ? <part.MessagePlayer {...props} /> : <div class="voice" />
}

// Plain http has no microphone API.
const canRecord = 'mediaDevices' in navigator && 'MediaRecorder' in window

type Unsent = Signal<((slot: RecorderSlot) => ComponentChildren) | undefined>

// The recorders with unsent notes, by user and composer. They stay in memory while the user visits other rooms.
const unsentByChat = new WeakMap<Chat, Record<string, Unsent>>()

// useRecorder returns the recorder for the composer of a room or thread, if the user can record there.
export function useRecorder(chat: Chat, place: string, limits: FileLimits | undefined): ComposerRecorder | undefined {
  const { host, notifier, session, ui } = useApp()
  const t = useTexts()
  const maxDuration = limits ? maxDurationFor(limits.maxSize) : 0
  const isEnabled = canRecord && host.enables('voice') && maxDuration >= 1
  // Without the chat page's service worker, the recorder could not load once the network is gone.
  usePart(() => import('./recorder'), 'Recorder', isEnabled && !notifier.worker)
  if (!isEnabled) return undefined

  const all = unsentByChat.get(chat) ?? {}
  unsentByChat.set(chat, all)
  const unsent = (all[`${chat.userChanges} ${place}`] ??= signal())
  const start = async (button: Element) => {
    const part = await loadPart(() => import('./recorder'), 'Recorder').catch(() => {
      ui.overlay.toast(() => t.list.loadFailed)
    })
    if (!part || !button.isConnected || button.closest('.composer')?.querySelector('.recorder')) return
    const recording = new part.Recording(maxDuration)
    const release = part.guardUnload(chat, recording, session.chat)
    const close = () => {
      unsent.value = undefined
      release()
    }
    unsent.value = slot => <part.Recorder key={recording} chat={chat} recording={recording} close={close} {...slot} />
  }
  const press = (event: MouseEvent) => void start(event.currentTarget as Element)
  return {
    button: <IconButton icon="microphone" class="record" label={t.recordVoice} onClick={press} />,
    draw: unsent.value,
  }
}

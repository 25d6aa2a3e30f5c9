// The bar that replaces the text field while the user records a voice note and listens to it.
import type { Chat } from '@madang/chat'
import { useSignal, type ReadonlySignal } from '@preact/signals'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import type { RecorderSlot } from '../../ui/composer'
import { useOverlay, useTexts } from '../../ui/context'
import { takeEscape } from '../../ui/escape'
import { lengthOf } from '../../ui/files/kinds'
import { hasTouch } from '../../ui/focus'
import { IconButton } from '../../ui/icons'
import { Bars, clockOf, pauseAll, Player, useVoiceStyles } from './player'
import type { Note, Problem, Recording } from './recording'
import { useVoiceTexts } from './texts'

export { Recording } from './recording'

interface Props extends RecorderSlot {
  chat: Chat
  recording: Recording
  close: () => void // drops the recording
}

// guardUnload makes the browser ask before a reload would lose a recording. Call the returned function when the note is
// sent or discarded; the guard then lasts until the note is encoded.
export function guardUnload(chat: Chat, recording: Recording, current: ReadonlySignal<Chat | null>): () => void {
  const { userChanges } = chat
  const ask = (event: Event) => {
    if (recording.elapsed.peek() > 0) event.preventDefault()
  }
  const release = () => {
    removeEventListener('beforeunload', ask)
    for (const stop of stops.splice(0)) stop()
  }
  const followUser = () => {
    if (current.peek() !== chat || chat.userChanges !== userChanges || chat.status === 'logged-out') release()
  }
  const stops: (() => void)[] = []
  addEventListener('beforeunload', ask)
  stops.push(chat.on('change', followUser), current.subscribe(followUser))
  void recording.result.then(found => {
    if (typeof found === 'string') release()
  })
  return () => void recording.result.then(release)
}

// Recorder stops the recording when it unmounts or is hidden. The recording stays available until close is called.
export function Recorder({ chat, recording, send, field, close }: Props) {
  useVoiceStyles()
  const t = useTexts()
  const own = useVoiceTexts()
  const { toast } = useOverlay()
  const bar = useRef<HTMLDivElement>(null)
  const result = useSignal<Note | Problem | undefined>(undefined)
  const state = recording.state.value
  const elapsed = recording.elapsed.value
  const outcome = result.value
  const stop = () => {
    recording.stop()
  }
  const leave = () => {
    close()
    returnFocus()
  }
  const returnFocus = () => {
    const next = hasTouch ? field.current?.form?.querySelector<HTMLElement>('.record') : field.current
    requestAnimationFrame(() => next?.focus()) // hidden until the next render
  }
  const focusMainButton = () => bar.current?.querySelector<HTMLElement>('.round')?.focus()

  useLayoutEffect(() => {
    const isNew = state !== 'stopped'
    if (isNew) pauseAll(bar.current)
    if (isNew) focusMainButton()
    void recording.result.then(found => {
      if (isNew && typeof found === 'string' && bar.current) returnFocus()
      result.value = found
    })
    return stop
  }, [])
  useEffect(() => {
    if (bar.current?.offsetWidth === 0) stop()
  }, [elapsed])
  const hadFocus = bar.current?.querySelector('.round')?.matches(':focus')
  useLayoutEffect(() => {
    if (hadFocus) focusMainButton() // Play replaces Stop
  }, [outcome])

  if (typeof outcome === 'string') {
    return (
      <div class="problem recorder-problem">
        <p role="alert">{own[outcome]}</p>
        <IconButton icon="close" label={t.close} onClick={leave} />
      </div>
    )
  }
  // Encoding a long note takes seconds, in which the user may open another room.
  const submit = () => {
    const { userChanges } = chat
    const draftOf = (note: Note | Problem) => {
      if (chat.userChanges !== userChanges) return undefined
      if (typeof note === 'string') {
        toast(() => own[note])
        return undefined
      }
      const { audio, duration, waveform } = note
      return { type: 'voice', data: { waveform }, files: [{ data: audio, name: 'voice-message.wav', duration }] }
    }
    stop()
    send(recording.result.then(draftOf))
    leave()
  }
  const press = (event: KeyboardEvent) => {
    if (state === 'waiting' && takeEscape(event)) leave()
    if (state === 'recording' && takeEscape(event)) stop()
  }
  const isAtLimit = outcome && elapsed === recording.maxDuration
  return (
    <>
      <div ref={bar} class="compose recorder" onKeyDown={press}>
        <IconButton icon="trash" label={t.discard} onClick={leave} />
        {outcome ? (
          <Player audio={outcome.audio} duration={outcome.duration} waveform={outcome.waveform} />
        ) : (
          <div class="voice" dir="ltr">
            <IconButton icon="stop" class="round" label={own.stop} onClick={state === 'waiting' ? leave : stop} />
            <span role="status" dir="auto" class={state === 'waiting' ? 'hint' : 'hidden'}>
              {state === 'waiting' ? own.waiting : own.recording}
            </span>
            {state !== 'waiting' && <Bars heights={recording.levels.value} played={1} />}
            {state !== 'waiting' && (
              <span class="voice-time" role="timer">
                {clockOf(elapsed)}
              </span>
            )}
          </div>
        )}
        {state !== 'waiting' && <IconButton icon="send" class="send" label={own.send} onClick={submit} />}
      </div>
      {isAtLimit && (
        <p class="refusal refusal-waiting" role="status">
          {own.limitReached(lengthOf(elapsed))}
        </p>
      )}
    </>
  )
}

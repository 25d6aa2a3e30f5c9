// Plays a voice note. Nothing is downloaded before the user presses Play.
import { inTime } from '@madang/chat/parts'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useTexts } from '../../ui/context'
import type { VoiceNoteProps } from '../../ui/files/attached'
import { useBlobAddress, useLink } from '../../ui/files/hooks'
import { lengthOf } from '../../ui/files/kinds'
import { Icon } from '../../ui/icons'
import { stylesHook } from '../../ui/sheet'
import styles from './styles.css?inline'
import { useVoiceTexts } from './texts'
import { waveformIn } from './waveform'

const speeds = [1, 1.5, 2]
const longestShown = 5999 // seconds; 99:59

export const useVoiceStyles = stylesHook(styles)

export const clockOf = (seconds: number): string => (seconds < 1 ? '0:00' : lengthOf(Math.floor(seconds)))

// pauseAll pauses the audio in the frame around an element.
export function pauseAll(inner: Element | null, except?: Element): void {
  for (const audio of inner?.closest('.frame')?.querySelectorAll('audio') ?? []) if (audio !== except) audio.pause()
}

export function MessagePlayer({ room, file, data, progress }: VoiceNoteProps) {
  const t = useTexts()
  const own = useVoiceTexts()
  const link = useLink(room, file.id)
  const local = useRef<Blob>(undefined) // outlives the upload, which may finish during playback
  local.current ??= file.local?.data as Blob | undefined
  if (link === null) return <p class="voice hint">{t.files.gone}</p>
  const download = link && (
    <a href={link.download} download={file.name} target="_blank" rel="noreferrer">
      {own.download}
    </a>
  )
  return (
    <Player
      audio={local.current}
      url={link?.url}
      download={download}
      duration={file.duration ?? 0}
      waveform={waveformIn(data)}
    >
      {progress}
    </Player>
  )
}

interface Props {
  audio: Blob | undefined // preferred to url
  url?: string | undefined
  download?: ComponentChildren // offered when playback fails
  duration: number // seconds, as the sender claims; the file's own duration replaces it
  waveform: readonly number[]
  children?: ComponentChildren // replace the speed button
}

// isUndecodable tells a format that the browser cannot play from a failed download, which has the same error code.
async function isUndecodable({ error, src }: HTMLAudioElement): Promise<boolean> {
  if (error?.code === MediaError.MEDIA_ERR_NETWORK) return false
  if (error?.code === MediaError.MEDIA_ERR_DECODE || src.startsWith('blob:')) return true
  const response = await inTime('The node', fetch(src, { headers: { Range: 'bytes=0-0' } })).catch(() => undefined)
  return response?.ok ?? false
}

export function Player({ audio, url, download, duration: claimed, waveform, children }: Props) {
  useVoiceStyles()
  const t = useTexts()
  const own = useVoiceTexts()
  const ref = useRef<HTMLAudioElement>(null)
  const localUrl = useBlobAddress(audio)
  const [state, setState] = useState<'paused' | 'loading' | 'playing' | 'cannotPlay' | 'cannotDecode'>('paused')
  const [position, setPosition] = useState(0)
  const [measured, setMeasured] = useState(0)
  const [speed, setSpeed] = useState(1)
  const duration = Math.min(longestShown, Math.max(0, measured || claimed))
  const isActive = state === 'loading' || state === 'playing'
  useLayoutEffect(() => {
    const element = ref.current
    return () => {
      element?.removeAttribute('src')
      element?.load() // stops the download
    }
  }, [])

  // The source changes only after an error, because a renewed link would restart the playback.
  const play = () => {
    const element = ref.current
    const source = element?.error ? (url ?? localUrl) : (localUrl ?? url)
    setState('loading')
    if (!element || !source) return
    if (!element.src || element.error) element.src = source
    pauseAll(element, element)
    element.play().catch(() => {
      if (element.paused && !element.error) setState('paused')
    })
  }
  const pause = () => {
    ref.current?.pause()
    setState('paused')
  }
  useLayoutEffect(() => {
    if (state === 'loading' && !ref.current?.src) play() // Play was pressed before the link had loaded.
  }, [url, localUrl])
  const seek = (to: number) => {
    if (ref.current?.readyState) ref.current.currentTime = to
    setPosition(to)
  }
  const loaded = (element: HTMLAudioElement) => {
    if (Number.isFinite(element.duration)) setMeasured(element.duration)
    if (position > 0) element.currentTime = position
  }
  const fail = async (element: HTMLAudioElement) => {
    const problem = (await isUndecodable(element)) ? 'cannotDecode' : 'cannotPlay'
    if (element.error) setState(problem) // otherwise the user has pressed Play again
  }
  const changeSpeed = () => {
    const next = speeds[speeds.indexOf(speed) + 1] ?? 1
    if (ref.current) ref.current.playbackRate = ref.current.defaultPlaybackRate = next
    setSpeed(next)
  }

  const action = isActive ? own.pause : own.play
  const rate = `${speed.toLocaleString(t.locale)}×`
  return (
    <>
      <div class="voice" role="group" aria-label={t.voiceNote} dir="ltr">
        <audio
          ref={ref}
          onLoadedMetadata={event => {
            loaded(event.currentTarget)
          }}
          onTimeUpdate={({ currentTarget: { readyState, currentTime } }) => {
            if (readyState) setPosition(currentTime)
          }}
          onWaiting={({ currentTarget }) => {
            if (!currentTarget.paused) setState('loading')
          }}
          onPlaying={() => {
            setState('playing')
          }}
          onPause={({ currentTarget }) => {
            if (!currentTarget.error) setState('paused')
          }}
          onEnded={({ currentTarget }) => {
            currentTarget.pause()
            seek(0)
          }}
          onError={({ currentTarget }) => void fail(currentTarget)}
        />
        <button
          type="button"
          class="round"
          aria-label={action}
          title={action}
          aria-busy={state === 'loading'}
          onClick={isActive ? pause : play}
        >
          <Icon name={isActive ? 'pause' : 'play'} />
        </button>
        <Bars heights={waveform} played={position / (duration || 1)}>
          <input
            type="range"
            min={0}
            max={duration}
            step={duration > 20 ? 1 : 0.1}
            value={position}
            aria-label={own.position}
            aria-valuetext={own.positionOf(clockOf(position), lengthOf(duration))}
            onInput={event => {
              seek(event.currentTarget.valueAsNumber)
            }}
          />
        </Bars>
        <span class="voice-time">
          {isActive || position > 0 ? clockOf(position) : duration > 0 && lengthOf(duration)}
        </span>
        {children || (
          <button
            type="button"
            class="voice-speed"
            aria-label={own.speed(rate)}
            title={own.speed(rate)}
            onClick={changeSpeed}
          >
            {rate}
          </button>
        )}
      </div>
      {(state === 'cannotPlay' || state === 'cannotDecode') && (
        <p class="voice-problem" role="alert">
          {own[state]} {download}
        </p>
      )}
    </>
  )
}

// Bars draws a waveform. played is the highlighted share, from 0 to 1.
export function Bars({
  heights,
  played,
  children,
}: {
  heights: readonly number[]
  played: number
  children?: ComponentChildren
}) {
  return (
    <span class="voice-bars">
      {heights.map((height, i) => (
        <i key={i} class={i < played * heights.length ? 'is-played' : undefined} style={{ height: `${height}%` }} />
      ))}
      {children}
    </span>
  )
}

// The sound for a waiting visitor and for a new message.
import { signal } from '@preact/signals'
import { keep, kept } from '../../ui/memory'

const mutedKey = 'inbox:muted'
const minPause = 2000

export const isMuted = signal(kept(mutedKey) !== null)
let audio: AudioContext | undefined
let playedAt = -Infinity

export function toggleSound(): void {
  isMuted.value = !isMuted.value
  keep(mutedKey, isMuted.value ? 'yes' : null)
  playSound()
}

// Browsers allow sound only after a click or a key.
for (const type of ['click', 'keydown'])
  addEventListener(type, () => void (audio ??= new AudioContext()).resume(), { once: true, capture: true })

export function playSound(): void {
  if (!audio || isMuted.peek() || performance.now() < playedAt + minPause) return
  playedAt = performance.now()
  const now = audio.currentTime
  const tone = new OscillatorNode(audio, { frequency: 660 })
  const volume = new GainNode(audio)
  tone.frequency.setValueAtTime(880, now + 0.12)
  volume.gain.setValueAtTime(0.2, now).exponentialRampToValueAtTime(0.001, now + 0.6)
  tone.connect(volume).connect(audio.destination)
  tone.start()
  tone.stop(now + 0.6)
}

// The texts of the recorder and the player. They load with these parts.
import { useTexts } from '../../ui/context'
import { withOwn } from '../../ui/texts/own'

const en = {
  waiting: 'Waiting for the microphone…',
  recording: 'Recording',
  stop: 'Stop recording',
  send: 'Send voice message',
  play: 'Play',
  pause: 'Pause',
  position: 'Playback position',
  positionOf: (time: string, duration: string) => `${time} of ${duration}`,
  speed: (rate: string) => `Playback speed ${rate}`,
  limitReached: (duration: string) => `Recording stopped at the limit of ${duration}.`,
  denied: 'The microphone is blocked. Allow it for this site in your browser’s settings, then try again.',
  unavailable: 'No microphone is available. Connect one, or close other apps that use it, then try again.',
  empty: 'Nothing was recorded. Try again, and speak for a little longer.',
  cannotPlay: 'Couldn’t play this. Check your connection and try again.',
  cannotDecode: 'This browser can’t play this audio format.',
  download: 'Download',
}

export function useVoiceTexts(): typeof en {
  return withOwn(en, useTexts(), 'voice.')
}

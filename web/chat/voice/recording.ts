// One recording, from the request for the microphone to the encoded note.
import { signal } from '@preact/signals'
import { encodeWav, sampleRate } from './wav'
import { barCount, volumeOf, waveformOf } from './waveform'

export interface Note {
  audio: Blob
  duration: number // seconds
  waveform: number[]
}

export type Problem = 'denied' | 'unavailable' | 'empty'

const tickInterval = 100 // ms
const shortest = 0.2 // seconds

export class Recording {
  readonly state = signal<'waiting' | 'recording' | 'stopped'>('waiting')
  readonly elapsed = signal(0) // seconds
  readonly levels = signal<number[]>(Array<number>(barCount).fill(0)) // the latest volumes, from 0 to 100
  readonly result: Promise<Note | Problem>
  private readonly stopping = new AbortController()

  constructor(readonly maxDuration: number) {
    this.result = this.run().finally(() => {
      this.state.value = 'stopped'
    })
  }

  // stop releases the microphone, also if the user grants it only later.
  stop(): void {
    this.stopping.abort()
  }

  private async run(): Promise<Note | Problem> {
    let recorded: Blob
    try {
      recorded = await this.capture(await navigator.mediaDevices.getUserMedia({ audio: { channelCount: 1 } }))
    } catch (error) {
      return ['NotAllowedError', 'SecurityError'].includes((error as Error).name) ? 'denied' : 'unavailable'
    }
    return encode(recorded, this.maxDuration).catch(() => 'empty')
  }

  // capture records in the browser's own format. It also returns when the microphone is unplugged or revoked.
  private async capture(stream: MediaStream): Promise<Blob> {
    const chunks: Blob[] = []
    let stopMeter: (() => void) | undefined
    let allowSleep: (() => void) | undefined
    try {
      if (this.stopping.signal.aborted) return new Blob()
      const recorder = new MediaRecorder(stream)
      recorder.ondataavailable = ({ data }) => chunks.push(data)
      this.stopping.signal.onabort = () => {
        if (recorder.state !== 'inactive') recorder.stop()
      }
      recorder.start()
      this.state.value = 'recording'
      stopMeter = this.startMeter(stream)
      allowSleep = keepAwake()
      await new Promise(resolve => (recorder.onstop = resolve))
      return new Blob(chunks)
    } finally {
      for (const track of stream.getTracks()) track.stop()
      stopMeter?.()
      allowSleep?.()
      this.state.value = 'stopped'
    }
  }

  // startMeter updates elapsed and levels, and enforces maxDuration. It returns a function that stops it.
  private startMeter(stream: MediaStream): () => void {
    const context = new AudioContext()
    const analyser = context.createAnalyser()
    context.createMediaStreamSource(stream).connect(analyser)
    const samples = new Float32Array(analyser.fftSize)
    const start = performance.now()
    const timer = setInterval(() => {
      analyser.getFloatTimeDomainData(samples)
      this.levels.value = [...this.levels.value.slice(1), Math.min(100, 200 * Math.sqrt(volumeOf(samples)))]
      this.elapsed.value = Math.min(this.maxDuration, (performance.now() - start) / 1000)
      if (this.elapsed.value === this.maxDuration) this.stop()
    }, tickInterval)
    return () => {
      clearInterval(timer)
      void context.close()
    }
  }
}

// keepAwake keeps the screen on until the returned function is called. The browser releases the lock of a hidden page,
// and may refuse one to save the battery.
function keepAwake(): () => void {
  const locks: Promise<WakeLockSentinel | undefined>[] = []
  const request = () => {
    if ('wakeLock' in navigator && !document.hidden)
      locks.push(navigator.wakeLock.request('screen').catch(() => undefined))
  }
  request()
  document.addEventListener('visibilitychange', request)
  return () => {
    document.removeEventListener('visibilitychange', request)
    for (const lock of locks) void lock.then(held => held?.release())
  }
}

// encode lets the browser decode and resample its own recording, which needs neither a worklet nor WebAssembly.
async function encode(recorded: Blob, maxDuration: number): Promise<Note | 'empty'> {
  const decoded = await new OfflineAudioContext(1, 1, sampleRate).decodeAudioData(await recorded.arrayBuffer())
  const samples = decoded.getChannelData(0).subarray(0, maxDuration * sampleRate)
  // A stereo input can have the voice on either channel.
  const right = decoded.getChannelData(decoded.numberOfChannels - 1)
  const mono = samples.map((sample, i) => (sample + (right[i] ?? 0)) / 2)
  const duration = Math.round((100 * mono.length) / sampleRate) / 100
  return duration < shortest ? 'empty' : { audio: encodeWav(mono), duration, waveform: waveformOf(mono) }
}

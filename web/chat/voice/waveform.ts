// The waveform of a voice note: its volume over time, as whole numbers from 0 to 100.
export const barCount = 40

// waveformOf scales the bars to the loudest one. Near silence stays flat, so that a muted microphone is noticed.
export function waveformOf(samples: Float32Array): number[] {
  const step = samples.length / barCount
  const volumes = Array.from({ length: barCount }, (_, i) => volumeOf(samples.subarray(i * step, (i + 1) * step)))
  const loudest = Math.max(0.01, ...volumes)
  return volumes.map(volume => Math.round((100 * volume) / loudest))
}

// volumeOf returns the root mean square.
export function volumeOf(samples: Float32Array): number {
  return Math.sqrt(samples.reduce((sum, sample) => sum + sample * sample, 0) / (samples.length || 1))
}

// waveformIn reads the data of a message, which can be any JSON. It always returns barCount valid bars.
export function waveformIn(data: unknown): number[] {
  const given = (data as { waveform?: unknown } | null | undefined)?.waveform
  const bars: unknown[] = Array.isArray(given) ? given : []
  return Array.from({ length: barCount }, (_, i) => {
    const bar = bars[Math.floor((i * bars.length) / barCount)]
    return typeof bar === 'number' ? Math.min(100, Math.max(0, Math.round(bar))) : 0
  })
}

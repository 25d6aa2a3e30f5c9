// The file format of voice notes: mono WAV with 16 bits at 16 kHz.
export const sampleRate = 16_000 // Hz
const headerSize = 44 // bytes
const longest = 300 // seconds

// maxDurationFor returns the seconds that fit into a file of maxSize bytes; 0 bytes means no limit.
export function maxDurationFor(maxSize: number): number {
  return maxSize > 0 ? Math.min(longest, Math.floor((maxSize - headerSize) / (2 * sampleRate))) : longest
}

export function encodeWav(samples: Float32Array): Blob {
  const dataSize = 2 * samples.length
  const view = new DataView(new ArrayBuffer(headerSize + dataSize))
  const setText = (offset: number, text: string) => {
    new Uint8Array(view.buffer).set(new TextEncoder().encode(text), offset)
  }
  setText(0, 'RIFF')
  view.setUint32(4, view.byteLength - 8, true)
  setText(8, 'WAVEfmt ')
  view.setUint32(16, 16, true) // size of the format chunk
  view.setUint16(20, 1, true) // PCM
  view.setUint16(22, 1, true) // channels
  view.setUint32(24, sampleRate, true)
  view.setUint32(28, 2 * sampleRate, true) // bytes per second
  view.setUint16(32, 2, true) // bytes per sample
  view.setUint16(34, 16, true) // bits per sample
  setText(36, 'data')
  view.setUint32(40, dataSize, true)
  samples.forEach((sample, i) => {
    view.setInt16(headerSize + 2 * i, Math.min(1, Math.max(-1, sample)) * 0x7fff, true)
  })
  return new Blob([view], { type: 'audio/wav' })
}

// Finds the size, length and poster of a file before its upload, as far as the browser can read it.
import type { Attachment } from '@madang/chat'
import { kindOfType } from '@madang/chat/display'

const patience = 4000 // ms; some browsers load no video before it plays
const posterSize = 800 // pixels

export async function measure(file: File): Promise<Attachment> {
  const attachment: Attachment = { data: file }
  const address = URL.createObjectURL(file)
  try {
    if (kindOfType(file.type) === 'picture') await measurePicture(attachment, address)
    else if (/^(video|audio)\//.test(file.type)) await measureMedia(attachment, address)
  } catch {
    // The file is sent with what is known by now.
  }
  URL.revokeObjectURL(address)
  return attachment
}

function waitFor(element: HTMLElement, event: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    element.addEventListener(event, resolve)
    element.addEventListener('error', reject)
    setTimeout(reject, patience)
  })
}

// The natural size of a picture respects its orientation.
async function measurePicture(attachment: Attachment, address: string): Promise<void> {
  const picture = new Image()
  picture.src = address
  await waitFor(picture, 'load')
  attachment.width = picture.naturalWidth
  attachment.height = picture.naturalHeight
}

async function measureMedia(attachment: Attachment, address: string): Promise<void> {
  const video = document.createElement('video')
  video.muted = true
  video.src = address
  try {
    await waitFor(video, 'loadedmetadata')
    if (Number.isFinite(video.duration)) attachment.duration = video.duration
    if (!video.videoWidth) return
    attachment.width = video.videoWidth
    attachment.height = video.videoHeight
    video.currentTime = Math.min(0.5, (attachment.duration ?? 0.2) / 2) // the first frame is often black
    await waitFor(video, 'seeked')
    const poster = await frameOf(video)
    if (poster) attachment.poster = poster
  } finally {
    video.removeAttribute('src')
    video.load() // frees the decoder
  }
}

function frameOf(video: HTMLVideoElement): Promise<Blob | null> {
  const scale = Math.min(1, posterSize / Math.max(video.videoWidth, video.videoHeight))
  const canvas = document.createElement('canvas')
  canvas.width = Math.ceil(video.videoWidth * scale)
  canvas.height = Math.ceil(video.videoHeight * scale)
  canvas.getContext('2d')?.drawImage(video, 0, 0, canvas.width, canvas.height)
  return new Promise(resolve => { canvas.toBlob(resolve, 'image/jpeg', 0.85) })
}

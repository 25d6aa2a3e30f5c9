// Makes the copy of a message that is forwarded. The copy refers to nothing in the source room, so it outlives the original.
import type { Attachment, Chat, Draft, Message, MessageFile, Room } from '@madang/chat'
import { isVoiceNote, kindOfType, textOfData } from '@madang/chat/display'
import { inTime } from '@madang/chat/parts'
import { canForward } from '../../ui/content'
import { waveformIn } from '../voice/waveform'

interface Transfer {
  signal: AbortSignal
  received: (bytes: number) => void // called for each chunk of a file; negative when a broken download starts again
}

// untilOnline resolves when the chat is online, or offline if wanted is false. It stays pending after an abort.
function untilOnline(chat: Chat, wanted: boolean, signal: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    const check = () => {
      if ((chat.status === 'online') === wanted) resolve()
    }
    signal.addEventListener('abort', chat.on('change', check))
    check()
  })
}

// copyOf returns undefined if the message was deleted meanwhile, or the user can no longer read it. Offline, it copies
// a text as it is shown, and waits for the connection to download files.
export async function copyOf(chat: Chat, shown: Message, transfer: Transfer): Promise<Draft | undefined> {
  const { signal, received } = transfer
  const room = chat.room(shown.room)
  const readAgain = async () => {
    if (chat.status !== 'online') return shown
    const lost = untilOnline(chat, false, signal).then(() => shown)
    const found = await inTime('The node', Promise.race([room.message(shown.seq ?? 0), lost]), signal).catch(unlessGone)
    return found && canForward(found) ? found : undefined
  }
  const files: Attachment[] = []
  for (let file; (file = shown.files[files.length]);) {
    await untilOnline(chat, true, signal)
    let bytes = 0
    const count = (more: number) => {
      bytes += more
      received(more)
    }
    try {
      files.push(await download(room, file, { signal, received: count }))
    } catch (error) {
      if (!(await readAgain())) return undefined
      if (chat.status === 'online') throw error
      received(-bytes)
    }
  }
  // The message may have been edited or deleted during the download.
  const message = await readAgain()
  if (!message) return undefined
  const text = textOfData(message.data)
  const isVoice = isVoiceNote(message)
  const data = { ...(text && { text }), ...(isVoice && { waveform: waveformIn(message.data) }) }
  return {
    type: isVoice ? 'voice' : 'text',
    data: text || isVoice ? data : undefined,
    files,
    meta: { forwarded: true },
  }
}

function unlessGone(error: unknown): undefined {
  if (!['not_found', 'not_member', 'banned', 'forbidden'].includes((error as { code?: string }).code ?? '')) throw error
}

async function download(room: Room, file: MessageFile, { signal, received }: Transfer): Promise<Attachment> {
  const { id = '', name, type, size, width = 0, height = 0, duration = 0, blurhash = '' } = file
  const { url, thumb } = await inTime('The node', room.link(id), signal)
  const data = await fetchBlob(url, { signal, received })
  if (data.size !== size) throw new Error(`The download of ${name} has ${data.size} bytes instead of ${size}.`)
  // The node makes the preview of a picture again, but it needs the poster of a video.
  const poster = thumb && kindOfType(type) !== 'picture' && (await fetchBlob(thumb, { signal, received() {} }))
  return { data: data.slice(0, size, type), name, width, height, duration, blurhash, ...(poster && { poster }) }
}

// fetchBlob has no limit for the whole download, and fails when no byte arrives in time.
async function fetchBlob(url: string, { signal, received }: Transfer): Promise<Blob> {
  const response = await inTime('The node', fetch(url, { signal }))
  const reader = response.ok ? response.body?.getReader() : undefined
  if (!reader) throw new Error(`The download has failed with status ${response.status}.`)
  const chunks: Blob[] = []
  for (;;) {
    const { value } = await inTime('The node', reader.read())
    if (!value) return new Blob(chunks)
    chunks.push(new Blob([value])) // The browser can move a blob to its disk.
    received(value.length)
  }
}

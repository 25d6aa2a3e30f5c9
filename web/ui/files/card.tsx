// A file that is not a picture or video: its name, its size and a link that saves it. A sound also has a player.
import type { MessageFile, Room } from '@madang/chat'
import type { ComponentChildren } from 'preact'
import { useRef } from 'preact/hooks'
import { useTexts } from '../context'
import { Icon } from '../icons'
import { useLink } from './hooks'
import { kindOf, lengthOf, sizeOf } from './kinds'

interface Props { room: Room; file: MessageFile; note?: string; progress?: ComponentChildren }

export function Card({ room, file, note, progress }: Props) {
  const t = useTexts()
  const link = useLink(room, file.id)
  const player = useRef<HTMLAudioElement>(null)
  const isAudio = kindOf(file) === 'audio'
  const format = /\.(\w{1,5})$/.exec(file.name)?.[1]?.toUpperCase() // a long name is cut before its extension
  const facts = [isAudio && file.duration ? lengthOf(file.duration) : format, link === null ? t.files.gone : sizeOf(file.size, t), note]
  const name = <bdi>{file.name}</bdi>
  const playing = player.current?.currentTime ? player.current.src : undefined // a renewed link would start it again
  return (
    <div class="file">
      <div class="file-line" title={file.name}>
        {progress || <span class="round"><Icon name={link ? 'download' : 'file'} /></span>}
        <span class="file-text">
          {link ? <a href={link.download} download={file.name} target="_blank" rel="noreferrer">{name}</a> : name}
          <small>{facts.filter(Boolean).join(' · ')}</small>
        </span>
      </div>
      {isAudio && <audio ref={player} controls preload="none" src={playing ?? link?.url} aria-label={file.name} />}
    </div>
  )
}

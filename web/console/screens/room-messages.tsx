// The messages of a room, newest first, as plain text.
import type { Message } from '@madang/chat/api'
import { cut, textOfData } from '@madang/chat/display'
import type { ComponentChildren } from 'preact'
import { Avatar } from '../../ui/avatar'
import { languageOf } from '../../ui/content'
import { Icon } from '../../ui/icons'
import { useConsole, useTexts } from '../context'
import { bytes, dotted, moment } from '../format'
import { Action, Empty, Loaded } from '../parts/card'
import { useConfirm } from '../parts/confirm'
import { Pager, usePages } from '../parts/controls'
import { UserLink } from '../parts/names'
import { usePoll } from '../use-poll'
import { useModeration } from './moderation'

export function Messages({ room, isOnHold }: { room: string; isOnHold: boolean | undefined }) {
  const t = useTexts()
  const { api } = useConsole()
  const pages = usePages<number>()
  const poll = usePoll(() => api.call('history', { room, view: 'chat', before: pages.cursor, limit: 30 }), [pages.cursor])
  return (
    <Loaded poll={poll}>
      {page => (
        <>
          {page.messages.length === 0 && <Empty icon="bubble" title={t.rooms.noMessages} />}
          <ul class="rows">
            {page.messages.toReversed().map(message => (
              <MessageRow key={message.seq} message={message}>{!message.deleted && <Actions room={room} message={message} canDelete={!isOnHold} />}</MessageRow>
            ))}
          </ul>
          <Pager pages={pages} page={page} />
        </>
      )}
    </Loaded>
  )
}

function Actions({ room, message: { seq, from }, canDelete }: { room: string; message: Message; canDelete: boolean }) {
  const confirm = useConfirm()
  const moderation = useModeration(room)
  const questions = canDelete ? [moderation.deleteMessage(seq)] : []
  if (from.user !== 'deleted~') questions.push(moderation.restrict('mute', from.user), moderation.restrict('ban', from.user))
  return <div class="actions">{questions.map(question => <Action key={question.action} label={question.action} onClick={() => { confirm(question) }} />)}</div>
}

export function MessageRow({ message, isMarked, children }: { message: Message; isMarked?: boolean; children?: ComponentChildren }) {
  const t = useTexts()
  const { from, files = [] } = message
  const text = message.deleted ? '' : textOf(message)
  const isForwarded = (message.meta as { forwarded?: unknown } | null | undefined)?.forwarded === true
  return (
    <li class={isMarked ? 'marked' : undefined}>
      <div class="message">
        <Avatar id={from.user} name={from.name ?? from.user} small />
        <div>
          <p class="first-line">
            <UserLink user={from.user} name={from.name} />
            <span class="hint">{dotted(moment(message.ts, t), `#${message.seq}`, message.type !== 'text' && message.type, message.edited && t.rooms.edited, isForwarded && t.rooms.forwarded)}</span>
          </p>
          {message.deleted && <p class="soft">{t.rooms.deletedMessage}</p>}
          {text && <p class="text" dir="auto" lang={languageOf(text)} tabIndex={text.length > longText || text.includes('\n') ? 0 : undefined}>{text}</p>}
          {files.map(file => <p key={file.id} class="file hint"><Icon name="attach" /><bdi>{file.name}</bdi> {bytes(file.size, t)}</p>)}
        </div>
      </div>
      {children}
    </li>
  )
}

const longText = 200 // a longer text may need to scroll, also by keyboard
const longestText = 20_000

// textOf returns the text of a message. Data of another form is shown as JSON, so that nothing is hidden from a moderator.
function textOf({ data }: { data: unknown }): string {
  return cut(textOfData(data) ?? JSON.stringify(data ?? {}).replace(/^\{\}$/, ''), longestText, '…')
}

// The threads of a room, the one with the newest answer first.
import type { Message } from '@madang/chat'
import { PersonAvatar } from '../../ui/avatar'
import { nameOf, previewOf } from '../../ui/content'
import { shortTime } from '../../ui/time'
import { useTexts } from '../context'
import { PanelFrame, type PanelProps } from '../panel-frame'
import { Paged } from './paged'
import { usePanelTexts } from './texts'

export function ThreadList({ room, panel }: PanelProps) {
  const t = useTexts()
  const own = usePanelTexts()
  const row = (root: Message) => <ThreadRow key={root.key} root={root} open={() => { panel.value = { kind: 'thread', seq: root.seq ?? 0 } }} />
  return (
    <PanelFrame title={t.threads} panel={panel}>
      <div class="panel-body"><Paged list={room.threads} empty={own.noThreads(t.threadLink.reply)} row={row} /></div>
    </PanelFrame>
  )
}

function ThreadRow({ root, open }: { root: Message; open: () => void }) {
  const t = useTexts()
  const { answers } = root
  const name = nameOf(root.from, t)
  return (
    <li>
      <button type="button" class="person thread-row" onClick={open}>
        <PersonAvatar user={{ ...root.from, name }} small />
        <span class="person-text">
          <b>{name}</b>
          <span>{previewOf(root, t)}</span>
          {answers && <small>{t.threadLink.replies(answers.count)} · {shortTime(answers.last.at, t)}</small>}
        </span>
        {answers && answers.unread > 0 && <span class="thread-new">{t.threadLink.unread(answers.unread)}</span>}
      </button>
    </li>
  )
}

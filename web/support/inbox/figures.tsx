// The screen Figures, whose code loads when it is first opened.
import { usePart } from '../../ui/part'
import { useDesk, useTexts } from './context'

export function FiguresScreen({ onSearch }: { onSearch: (word: string) => void }) {
  const { chat, tickets, duty, settings } = useDesk()
  const t = useTexts()
  const part = usePart(() => import('../figures'), 'Figures')
  if (typeof part !== 'object') return <div class="nothing screen"><h1>{part ? t.problem.offline : t.loadingPart}</h1></div>
  return (
    <div class="screen screen-wide">
      <h1 class="hidden">{t.figures}</h1>
      <part.Figures chat={chat} tickets={tickets.value} duty={duty.value} settings={settings.value} language={t.code === 'ko' ? 'ko' : 'en'} onSearch={onSearch} />
    </div>
  )
}

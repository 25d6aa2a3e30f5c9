import type { Message, ReportReason } from '@madang/chat'
import { useChat, useSnapshot } from '@madang/chat/react'
import { useState } from 'react'
import { StyleSheet, View } from 'react-native'
import { useTexts, useTheme } from '../look'
import { Label } from '../parts/basics'
import { Input } from '../parts/fields'
import { SheetForm } from '../parts/form'
import { useOverlay } from '../parts/overlay'
import { Row } from '../parts/rows'
import { isAccount, nameOf, summaryOf } from '../words'

const reasons = ['spam', 'abuse', 'sexual', 'violence', 'other'] as const

/** ReportSheet reports a stored message, and can block its writer. */
export function ReportSheet({ title, message, seq }: { title: string; message: Message; seq: number }) {
  const theme = useTheme()
  const t = useTexts()
  const chat = useChat()
  const blocks = useSnapshot(chat.blocks)
  const { toast } = useOverlay()
  const [reason, setReason] = useState<ReportReason>()
  const [details, setDetails] = useState('')
  const [wantsBlock, setWantsBlock] = useState(false)
  const { from } = message
  const canBlock = isAccount(from) && !blocks.items.some(({ id }) => id === from.id)
  const send = async () => {
    await chat.room(message.room).report(seq, reason ?? 'other', details.trim())
    if (wantsBlock) await blocks.add(from.id)
    toast(t.reportSent)
  }
  return (
    <SheetForm title={title} button={t.report} action={send} isIncomplete={!reason} isDanger>
      <Label numberOfLines={2} style={[styles.quote, { borderColor: theme.line }]}>{summaryOf(message, t)}</Label>
      <Label kind="note">{t.reportHint(nameOf(from, t))}</Label>
      <View role="radiogroup" aria-label={title} style={styles.rows}>
        {reasons.map(one => <Row key={one} role="radio" title={t.reasons[one]} isChecked={one === reason} onPress={() => { setReason(one) }} />)}
      </View>
      <Input label={t.reportDetails} placeholder={t.reportDetails} onChangeText={setDetails} />
      {canBlock && (
        <View style={styles.rows}>
          <Row role="checkbox" title={t.alsoBlock(from.name)} isChecked={wantsBlock} onPress={() => { setWantsBlock(!wantsBlock) }} />
        </View>
      )}
    </SheetForm>
  )
}

const styles = StyleSheet.create({
  quote: { paddingLeft: 10, borderLeftWidth: 3 },
  rows: { marginHorizontal: -16, marginVertical: -8 },
})

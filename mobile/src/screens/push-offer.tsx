import { useChat } from '@madang/chat/react'
import { useState } from 'react'
import { StyleSheet, View } from 'react-native'
import { usePhone, useSession } from '../session/context'
import { useTexts, useTheme } from './look'
import { Button, Icon, IconButton, Label, layout } from './parts/basics'
import { useOverlay } from './parts/overlay'

const answeredKey = 'push-offer-answered'

/** useEnablePush returns the handler of a button that asks for the permission to notify. */
export function useEnablePush(): () => void {
  const t = useTexts()
  const session = useSession()
  const { attempt, toast } = useOverlay()
  return () => { attempt(async () => { toast(await session.enablePush() ? t.pushIsOn : t.pushDenied) }) }
}

/** PushOffer appears until the user answers it. After that the account's screen has the button. */
export function PushOffer() {
  const theme = useTheme()
  const t = useTexts()
  const { local } = useChat()
  const { notifications } = usePhone()
  const { isPushOn } = useSession()
  const enablePush = useEnablePush()
  const [isAnswered, setAnswered] = useState(() => local.get(answeredKey) === true)
  if (!notifications || isPushOn || isAnswered) return null
  const dismiss = () => {
    local.set(answeredKey, true)
    setAnswered(true)
  }
  const accept = () => {
    dismiss()
    enablePush()
  }
  return (
    <View style={[styles.offer, { borderColor: theme.line }]}>
      <View style={styles.bell}><Icon name="bell" color={theme.accent} /></View>
      <View style={[layout.fill, styles.words]}>
        <Label>{t.pushOffer}</Label>
        <Button title={t.enablePush} isSmall onPress={accept} />
      </View>
      <IconButton icon="close" label={t.notNow} color={theme.secondaryText} onPress={dismiss} />
    </View>
  )
}

const styles = StyleSheet.create({
  offer: { flexDirection: 'row', marginHorizontal: 16, marginVertical: 8, borderRadius: 12, borderWidth: 1 },
  bell: { padding: 10 },
  words: { alignItems: 'flex-start', paddingTop: 11, paddingBottom: 4 },
})

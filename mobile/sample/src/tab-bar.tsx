// A part of the app's own, with the package's hooks, colours and texts.

import { useChat, useContacts, useTexts, useTheme } from '@madang/react-native'
import { Pressable, StyleSheet, Text, View } from 'react-native'
import { useSafeAreaInsets } from 'react-native-safe-area-context'

const tabs = ['people', 'chats', 'account'] as const
export type Tab = typeof tabs[number]

export function TabBar({ chosen, onChoose }: { chosen: Tab; onChoose: (tab: Tab) => void }) {
  const theme = useTheme()
  const t = useTexts()
  const { bottom } = useSafeAreaInsets()
  const counts = { people: useContacts().items.filter(({ status }) => status === 'requested').length, chats: useChat().badge, account: 0 }
  return (
    <View role="tablist" style={[styles.bar, { marginBottom: bottom, borderColor: theme.line }]}>
      {tabs.map(tab => (
        <Pressable
          key={tab} role="tab" aria-selected={tab === chosen} onPress={() => { onChoose(tab) }}
          style={[styles.tab, tab === chosen && { backgroundColor: theme.surface }]}
        >
          <Text style={[styles.name, { color: tab === chosen ? theme.accent : theme.secondaryText }]}>{t[tab]}</Text>
          {counts[tab] > 0 && <Text style={[styles.count, { backgroundColor: theme.danger, color: theme.onDanger }]}>{counts[tab]}</Text>}
        </Pressable>
      ))}
    </View>
  )
}

const styles = StyleSheet.create({
  bar: { flexDirection: 'row', gap: 4, paddingHorizontal: 12, paddingVertical: 6, borderTopWidth: StyleSheet.hairlineWidth },
  tab: { flex: 1, minHeight: 44, flexDirection: 'row', alignItems: 'center', justifyContent: 'center', gap: 6, borderRadius: 22 },
  name: { fontSize: 15, fontWeight: '600' },
  count: { minWidth: 20, paddingHorizontal: 6, borderRadius: 10, overflow: 'hidden', fontSize: 12, lineHeight: 20, fontWeight: '700', textAlign: 'center' },
})

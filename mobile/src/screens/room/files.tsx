// The pictures and other files of a message, and the viewer of pictures.

import type { Message, MessageFile } from '@madang/chat'
import { isVoiceNote } from '@madang/chat/display'
import { useFileLink } from '@madang/chat/react'
import { useState } from 'react'
import { ActivityIndicator, Image, Linking, Modal, Pressable, ScrollView, StyleSheet, useWindowDimensions, View } from 'react-native'
import { useSafeAreaInsets } from 'react-native-safe-area-context'
import { pictureName } from '../../picture-cache'
import { pictureURI } from '../../pictures'
import { useTexts, useTheme } from '../look'
import { Icon, IconButton, Label, layout, nativeLabel } from '../parts/basics'
import { useCachedPicture } from '../parts/cached-picture'
import { useOverlay, wholeScreen } from '../parts/overlay'
import { isPicture, nameOf, whenOf } from '../words'
import type { Scene } from './context'

const albumWidth = 210
const gap = 3

/** sizeOf returns the size of a tile. It is known before the picture loads, so the list does not move. */
function sizeOf({ width = 1, height = 1 }: MessageFile, index: number, count: number) {
  if (count === 1) return { width: albumWidth, height: Math.min(Math.max(albumWidth * height / width || 0, 90), 280) }
  const half = Math.floor((albumWidth - gap) / 2)
  return { width: count % 2 === 1 && index === 0 ? 2 * half + gap : half, height: half }
}

export function Files({ message, scene }: { message: Message; scene: Scene }) {
  const pictures = message.files.filter(isPicture)
  const showMenu = () => { scene.showMenu(message) }
  return (
    <>
      {pictures.length > 0 && (
        <View style={styles.album}>
          {pictures.map((file, i) => (
            <Tile key={i} room={message.room} file={file} size={sizeOf(file, i, pictures.length)} onPress={() => { scene.showPicture(message, i) }} onLongPress={showMenu} />
          ))}
        </View>
      )}
      {message.files.filter(file => !isPicture(file)).map((file, i) => (
        <Card key={i} room={message.room} file={file} isVoice={i === 0 && isVoiceNote(message)} onLongPress={showMenu} />
      ))}
    </>
  )
}

interface FileProps {
  room: string
  file: MessageFile
  onLongPress: () => void
}

/** usePicture returns the file on this phone while its message is unsent, and else the node's picture. The node can withdraw that. */
function usePicture(room: string, file: MessageFile, wantsPreview: boolean) {
  const link = useFileLink(room, file)
  const wanted = useCachedPicture(pictureName(file, wantsPreview), wantsPreview ? link.thumb ?? link.url : link.url)
  const preview = useCachedPicture(pictureName(file, true), undefined) // without a network, the viewer shows what the list has
  const [first] = useState(() => file.local && pictureURI(file.local)) // it stays on the screen until the node's picture comes
  const local = useCachedPicture(undefined, file.local ? pictureURI(file.local) : first)
  const shown = (link.problem ? [local] : [wanted, preview, local]).find(({ uri }) => uri)
  const hasFailed = link.problem !== undefined || (file.id === undefined ? local : wanted).hasFailed
  return shown ?? { uri: undefined, hasFailed, onError: undefined }
}

function Tile({ room, file, size, onPress, onLongPress }: FileProps & { size: { width: number; height: number }; onPress: () => void }) {
  const theme = useTheme()
  const t = useTexts()
  const { uri, hasFailed, onError } = usePicture(room, file, true)
  return (
    <Pressable role="button" aria-label={t.pictures(1)} onPress={onPress} onLongPress={onLongPress} style={[styles.tile, size, { backgroundColor: theme.bubble }]}>
      <Icon name={hasFailed ? 'alert' : 'picture'} color={theme.secondaryText} />
      {uri ? <Image aria-hidden source={{ uri }} onError={onError} style={StyleSheet.absoluteFill} /> : null}
      {file.id === undefined && file.progress !== undefined && (
        <View style={styles.progress}><Label kind="small" color="#fff">{Math.round(file.progress * 100)}%</Label></View>
      )}
    </Pressable>
  )
}

const bytesOf = (size: number) => size < 1e6 ? `${Math.ceil(size / 1e3)} KB` : `${(size / 1e6).toFixed(1)} MB`

function Card({ room, file, isVoice, onLongPress }: FileProps & { isVoice: boolean }) {
  const theme = useTheme()
  const t = useTexts()
  const { attempt, toast } = useOverlay()
  const { url } = useFileLink(room, file)
  const name = isVoice ? t.voiceNote : file.name
  const open = () => {
    if (url) attempt(() => Linking.openURL(url))
    else toast(t.fileIsGone)
  }
  return (
    <Pressable role="button" aria-label={nativeLabel(name)} onPress={open} onLongPress={onLongPress} style={[styles.card, { backgroundColor: theme.bubble }]}>
      <Icon name="file" size={28} color={theme.accent} />
      <View style={layout.fill}>
        <Label kind="note" color={theme.onBubble} numberOfLines={2}>{name}</Label>
        <Label kind="small">{bytesOf(file.size)}</Label>
      </View>
    </Pressable>
  )
}

export function Viewer({ message, first, onClose }: { message: Message; first: number; onClose: () => void }) {
  const t = useTexts()
  const { top, bottom } = useSafeAreaInsets()
  const [index, setIndex] = useState(first)
  const pictures = message.files.filter(isPicture)
  const file = pictures[index]
  if (!file) return null
  return (
    <Modal aria-label={t.pictures(pictures.length)} {...wholeScreen} onRequestClose={onClose}>
      <View style={styles.viewer}>
        <Whole key={index} room={message.room} file={file} />
        <View style={[styles.bar, { top: 0, paddingTop: top }]}>
          <IconButton icon="close" label={t.close} color="#fff" onPress={onClose} />
          <View style={layout.fill}>
            <Label kind="name" color="#fff" numberOfLines={1}>{nameOf(message.from, t)}</Label>
            <Label kind="small" color="#fff">{whenOf(message.at, t)}</Label>
          </View>
          <Download room={message.room} file={file} />
        </View>
        {pictures.length > 1 && (
          <View style={[styles.bar, { bottom: 0, paddingBottom: bottom }]}>
            <IconButton icon="back" label={t.previous} color="#fff" onPress={() => { setIndex((index + pictures.length - 1) % pictures.length) }} />
            <Label color="#fff" style={[layout.fill, layout.centred]}>{index + 1} / {pictures.length}</Label>
            <IconButton icon="chevron" label={t.next} color="#fff" onPress={() => { setIndex((index + 1) % pictures.length) }} />
          </View>
        )}
      </View>
    </Modal>
  )
}

/** Whole shows a picture on the whole screen. Only the ScrollView of iOS can zoom. */
function Whole({ room, file }: { room: string; file: MessageFile }) {
  const t = useTexts()
  const { width, height } = useWindowDimensions()
  const { uri, hasFailed, onError } = usePicture(room, file, (file.width ?? 0) * (file.height ?? 0) > 25e6)
  if (!uri) return hasFailed ? <Label color="#fff" style={layout.centred}>{t.fileIsGone}</Label> : <ActivityIndicator aria-label={t.loading} color="#fff" />
  return (
    <ScrollView maximumZoomScale={4} centerContent showsVerticalScrollIndicator={false} showsHorizontalScrollIndicator={false}>
      <Image aria-label={file.name} source={{ uri }} onError={onError} resizeMode="contain" style={{ width, height }} />
    </ScrollView>
  )
}

function Download({ room, file }: { room: string; file: MessageFile }) {
  const t = useTexts()
  const { attempt } = useOverlay()
  const { download } = useFileLink(room, file)
  return download ? <IconButton icon="download" label={t.download} color="#fff" onPress={() => { attempt(() => Linking.openURL(download)) }} /> : null
}

const styles = StyleSheet.create({
  album: { width: albumWidth, flexDirection: 'row', flexWrap: 'wrap', gap, borderRadius: 16, overflow: 'hidden' },
  tile: { alignItems: 'center', justifyContent: 'center' },
  progress: { position: 'absolute', top: 8, left: 8, paddingHorizontal: 8, paddingVertical: 2, borderRadius: 10, backgroundColor: 'rgba(0, 0, 0, 0.65)' },
  card: { width: albumWidth, flexDirection: 'row', alignItems: 'center', gap: 8, padding: 10, borderRadius: 16 },
  viewer: { flex: 1, justifyContent: 'center', backgroundColor: '#000' },
  bar: { position: 'absolute', left: 0, right: 0, minHeight: 56, flexDirection: 'row', alignItems: 'center', gap: 4, paddingHorizontal: 4, backgroundColor: 'rgba(0, 0, 0, 0.6)' },
})

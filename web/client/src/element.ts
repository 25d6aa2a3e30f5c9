// The entry @madang/chat/element. In a browser it defines <madang-chat> and loads its screens; on a server it does nothing.
import './screens/element.js'

export type {
  Card,
  ChatElement,
  Drawing,
  Feature,
  LinkTo,
  LiveLook,
  LiveOptions,
  MessageAction,
  MountLive,
  MountOwnedLive,
  MountScreens,
  OwnedLiveOptions,
  Part,
  PlainMessage,
  ScreenListeners,
  ScreenOptions,
  Slot,
} from './embedding.js'

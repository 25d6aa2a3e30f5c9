'use client'
import { Inbox } from '@madang/chat/react'
import { useSearchParams } from 'next/navigation'

export default function InboxPage() {
  const open = (room: string | null) => history.pushState(null, '', room ? `?room=${room}` : '/inbox')
  return <Inbox className="chat" room={useSearchParams().get('room')} onRoomChange={open} hide={['account']} />
}

// Conversations in Korean and English, for screenshots.
import { fileOf } from '../../../web/test/files.mjs'

export const languages = {
  ko: {
    names: ['김서연', '이준호', '박지민', '최하늘', 'Emma Clarke', '정우진'],
    group: '주말 등산 모임',
    lines: ['이번 주 토요일에 북한산 어때요?', '지난번에 정상에서 찍은 사진이에요', '우와, 좋아요! 몇 시에 만날까요?', '8시에 우이역 2번 출구요', '김밥은 제가 싸 갈게요 🍙'],
    pair: ['오늘 저녁에 시간 돼?', '응, 7시 넘어서 괜찮아', '그럼 회사 앞에 새로 생긴 국숫집 가자. 지도는 여기 https://example.com/map', '👍'],
    rooms: [['가족', '반찬 보냈다. 내일 도착한대'], ['디자인팀', '새 시안 올렸습니다. 내일 회의 전까지 의견 부탁드려요'], ['독서 모임', '다음 책은 투표로 정할게요']],
    mutedRow: /^디자인팀 대화 상대 4명 알림 꺼짐 .* 읽지 않은 메시지 1개$/,
    controls: { signUp: '계정 만들기', haveAccount: '이미 계정이 있어요', people: '친구', chats: '채팅', account: '내 계정', back: '뒤로', newGroup: '새 그룹 채팅', report: '신고', close: '닫기', details: '채팅방 정보' },
  },
  en: {
    names: ['Ann Lee', 'Ben Carter', 'Clara Novak', 'Dev Patel', '박지민', 'Finn Murphy'],
    group: 'Weekend hikers',
    lines: ['How about the ridge trail on Saturday?', 'This was the view last time', 'Count me in! When do we meet?', 'At eight, at the north gate', 'I will bring sandwiches 🥪'],
    pair: ['Are you free tonight?', 'Yes, any time after seven', 'Then let’s try the new noodle place by the office: https://example.com/map', '👍'],
    rooms: [['Family', 'The parcel should arrive tomorrow'], ['Design team', 'The new drafts are up. Please comment before the meeting'], ['Book club', 'We will vote on the next book']],
    mutedRow: /^Design team 4 members Muted .* 1 unread$/,
    controls: { signUp: 'Create an account', haveAccount: 'I already have an account', people: 'People', chats: 'Chats', account: 'Account', back: 'Back', newGroup: 'New group', report: 'Report', close: 'Close', details: 'Chat details' },
  },
}

const hills = `<svg viewBox="0 0 600 360" style="position: fixed; inset: 0; background: linear-gradient(#6aa9e0, #fbe3c0)">
  <circle cx="440" cy="120" r="40" fill="#fff6d8"/><path d="M0 260 150 110 270 220 360 160 600 290V360H0" fill="#6f86a8"/>
  <path d="M0 310 200 220 380 300 600 210V360H0" fill="#35594a"/></svg>`

async function drawPhoto(browser) {
  const page = await browser.newPage({ viewport: { width: 600, height: 360 } })
  await page.setContent(hills)
  const bytes = await page.screenshot()
  await page.close()
  return fileOf('view.png', bytes, 'image/png')
}

/** answer writes a message as a user who has read the room. */
async function answer(room, draft) {
  const message = await room.post(draft)
  room.markRead(message.seq)
  return message
}

/** fill gives the first of six new users contacts, rooms and messages, and returns that user's id. */
export async function fill(world, language) {
  const { names, group, lines, pair, rooms } = languages[language]
  const ids = language === 'ko' ? ['seoyeon', 'junho', 'jimin', 'haneul', 'emma', 'woojin'] : ['ann', 'ben', 'clara', 'dev', 'jimin.park', 'finn']
  const [photo, me, friend, second, third, fourth, stranger] = await Promise.all([drawPhoto(world.browser), ...ids.map((id, i) => world.user(id, names[i]))])
  await Promise.all([friend, second, third, fourth, stranger].map(chat => chat.contacts.add(ids[0])))
  await Promise.all(ids.slice(1, 5).map(id => me.contacts.add(id)))
  for (const [i, [name, text]] of rooms.entries()) {
    const room = await [second, third, fourth][i].create(`${language}-${i}`, { kind: 'private', name, members: ids.slice(0, 5 - i) })
    await room.post(text)
  }
  await me.room(`${language}-1`).setNotify('none')
  for (const [i, text] of pair.entries()) await answer(i % 2 ? me.direct(ids[1]) : friend.direct(ids[0]), text)

  const room = await friend.create(`${language}-hike`, { kind: 'private', name: group, members: ids.slice(0, 4) })
  await room.post(lines[0])
  await room.post({ text: lines[1], files: [photo] })
  const question = await answer(me.room(room.id), lines[2])
  await answer(second.room(room.id), { text: lines[3], replyTo: question.seq })
  const offer = await answer(third.room(room.id), lines[4])
  room.react(offer, '❤️')
  await fourth.close()
  return ids[0]
}

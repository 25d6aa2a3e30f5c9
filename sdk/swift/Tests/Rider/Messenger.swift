// The actions of web/test/sdks/messenger.test.mjs.
import Foundation
import Madang

extension App {
    func open(_ id: String) async throws {
        let isOpen = room?.id == id && room.error?.code != .unauthenticated
        room = try await chat.room(id)
        cheers = [:]
        if isOpen { return }
        Task { [stream = room.cheers] in
            for await counts in stream where room.id == id { cheers.merge(counts, uniquingKeysWith: +) }
        }
    }

    func performInMessenger(_ action: JSON, _ text: String, _ message: Message!) async throws -> JSON {
        let words = text.components(separatedBy: " ")
        switch action {
        case "attach":
            let url = URL(fileURLWithPath: words[0])
            let file = try Attachment(name: "photo.bin", file: url, original: url.pathExtension == "original")
            try await room.sendFiles([file], draft: Draft(words.dropFirst().joined(separator: " ")))
        case "attachAndSend":
            let file = try Attachment(name: "photo.bin", file: URL(fileURLWithPath: words[0]))
            let later = Task { try await room.send("text") }  // It starts when the next call suspends.
            try await room.sendFiles([file], draft: Draft("photo"))
            try await later.value
        case "cancel": return json(try await room.discard(message))
        case "retry": try await room.retry(message)
        case "preview": return json(try await room.preview(message.files[0].id)?.count)
        case "openFeed":
            if room?.id != words[0] { try await open(words[0]) }
            feed = room.openFeed(words.count == 1 ? .newest : Int(words[1]).map(FeedStart.message) ?? .firstUnread)
        case "older": try await feed.loadOlder()
        case "newer": try await feed.loadNewer()
        case "toNewest": try await feed.jumpToNewest()
        case "pinRoom": try await chat.call(.listSet(room: text, pinned: true))
        case "silenceRoom": try await chat.call(.pushRoom(notify: "none", room: text))
        case "signUp": try await chat.signUp(user: text, password: "a long password 1")
        case "setAvatar": try await chat.setAvatar(Data(contentsOf: URL(fileURLWithPath: text)))
        case "peerAvatar":
            return json(chat.avatarUrl(chat.rooms.first { $0.room == text }?.peer?.avatar)?.absoluteString)
        case "logInAsGuest": try await chat.logInAsGuest()
        case "cheer": try room.cheer(text)
        case "changedTexts":
            defer { formerMessages = room.messages }
            return json(room.messages.filter { !formerMessages.contains($0) }.map(\.text))
        default: return look(at: action, message)
        }
        return .null
    }

    func lookAtMessenger(_ part: JSON, _ message: Message!) -> JSON {
        switch part {
        case "pending": json(room.messages.compactMap { pendingState(of: $0) })
        case "progress": json(message.uploads.first?.progress ?? 1)
        case "feedTexts": json(feed.messages.filter { $0.delivery == .sent }.map { feedText(of: $0) })
        case "feedEnds": json(["hasOlder": feed.hasOlder, "hasNewer": feed.hasNewer])
        case "firstUnread": json(feed.messages.first { $0.entry.seq == feed.firstUnread }?.text)
        case "roomList": .array(chat.roomList.map { [.string($0.id), .int($0.waiting), .int($0.refused)] })
        case "badge": json(chat.badge)
        case "details":
            [
                "members": json(room.members.map(\.user).sorted()), "pinned": json(room.details.pinned),
                "slowMode": .int(room.details.slowMode), "isFrozen": .bool(room.details.isFrozen),
                "isMuted": .bool(room.details.isMuted),
            ]
        case "viewers": json(room.viewers)
        case "cheers": json(cheers)
        default: fatalError("\(part) is no order")
        }
    }

    private func pendingState(of message: Message) -> [String?]? {
        switch message.delivery {
        case .sent: nil
        case .waiting: [message.text, "waiting"]
        case .refused: [message.text, "refused"]
        }
    }

    private func feedText(of message: Message) -> String? {
        guard let event = message.event else { return message.text }
        return event.text.map { "*\(event.type) \($0)" } ?? "*\(event.type)"
    }
}

// A chat in the terminal. It keeps its login, its messages and its outbox in a directory.
import Foundation
import Madang

func say(_ line: String) {
    // Other users' text must not control the terminal.
    let printable = line.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : String($0) }
    FileHandle.standardOutput.write(Data("\(printable.joined())\n".utf8))
}

func describe(_ message: Message) -> String? {
    let text = "\(message.sender.user): \(message.isDeleted ? "(deleted)" : message.text ?? "(\(message.entry.type))")"
    return switch message.delivery {
    case .sent: text
    case .waiting: nil
    case .refused(let error): "\(text) (not sent: \(error))"
    }
}

let arguments = CommandLine.arguments
guard arguments.count == 5, let url = URL(string: arguments[1]) else {
    say("usage: MADANG_PASSWORD=… TerminalChat URL USER ROOM DIRECTORY")
    exit(2)
}
let chat = Chat(url: url, store: FileStore(directory: URL(fileURLWithPath: arguments[4])))
let input = AsyncStream<String> { lines in
    Thread.detachNewThread {
        while let line = readLine() { lines.yield(line) }
        lines.finish()
    }
}

do {
    try await chat.waitUntilStarted()
    if chat.user != arguments[2] {
        try await chat.logIn(user: arguments[2], password: ProcessInfo.processInfo.environment["MADANG_PASSWORD"] ?? "")
    }
    chat.resume()
    let room = try await chat.room(arguments[3])
    Task {
        for await status in changes(of: { chat.status }) { say("* \(status)") }
    }
    Task {
        for await error in changes(of: { room.error }) { if let error { say("* \(error)") } }
    }
    Task {
        var printed: [Message.ID: String?] = [:]
        for await messages in changes(of: { room.messages }) {
            let lines = messages.map { ($0.id, describe($0)) }
            for case (let id, let line?) in lines where printed[id] != line { say(line) }
            printed = Dictionary(uniqueKeysWithValues: lines)
            if let newest = messages.last { room.markRead(upTo: newest) }
        }
    }
    for await line in input where !line.isEmpty { try await room.send(line) }
    await chat.pause().value
} catch {
    say("* \(error)")
    exit(1)
}

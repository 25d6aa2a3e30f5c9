// swift-tools-version: 6.0
// Swift's package manager looks for this file at the root of a repository. The SDK is in sdk/swift.
import PackageDescription

let package = Package(
    name: "Madang",
    platforms: [.iOS(.v17), .macOS(.v14)],
    products: [.library(name: "Madang", targets: ["Madang"])],
    targets: [
        .target(name: "Madang", path: "sdk/swift/Sources/Madang"),
        .executableTarget(name: "TerminalChat", dependencies: ["Madang"], path: "examples/swift"),
        .executableTarget(name: "Rider", dependencies: ["Madang"], path: "sdk/swift/Tests/Rider"),
        .testTarget(name: "MadangTests", dependencies: ["Madang"], path: "sdk/swift/Tests/MadangTests"),
    ]
)

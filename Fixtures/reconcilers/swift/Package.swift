// swift-tools-version: 6.2
import PackageDescription

// Replace this with the URL of your copy of Keelson's git repository.
let keelson = "https://example.com/keelson.git"

let package = Package(
  name: "files",
  dependencies: [.package(url: keelson, branch: "main")],
  targets: [
    .executableTarget(
      name: "files", dependencies: [.product(name: "KeelsonReconciler", package: "keelson")]),
    .testTarget(name: "FilesTests", dependencies: ["files"]),
  ])

import Base
import Testing

@testable import NodeAgentCore

@Suite struct `Names of container logs` {
  @Test(
    arguments: [
      (nil, "20240102-030405"), ("1", "20240102-030405"), ("20240102-030404", "20240102-030405"),
      ("20240102-030405", "20240102-030406"), ("20241231-235959", "20250101-000000"),
    ] as [(String?, String)])
  func `a rotated file sorts after the previous one`(last: String?, expected: String) throws {
    let now = try #require(WallTime(rfc3339: "2024-01-02T03:04:05Z"))
    #expect(LogRotation.nextRotationSuffix(at: now, after: last) == expected)
  }

  @Test(arguments: ["../etc", "a b", "\\u0000"])
  func `a pod whose name is not a valid file name gets no pod log directory`(name: String) {
    let pod = Bytes(#"{"metadata":{"name":"\#(name)"}}"#)
    #expect(PodLogSettings.Location(ofPod: pod, uid: "u", in: "/logs", owner: "/pods/u") == nil)
  }
}

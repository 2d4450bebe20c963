import Base
import ImageStoreCore
import JSON
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Limits on variable expansion in a pod` {
  private static let large = String(repeating: "x", count: 100_000)
  private static let variable = #""env":[{"name":"A","value":"\#(large)"}]"#

  private func list(_ count: Int, _ item: (Int) -> String) -> String {
    "[" + (0..<count).map(item).joined(separator: ",") + "]"
  }

  /// The error for the first container or for the volumes, or an empty string.
  private func failure(_ fields: String, others: Int = 0, volume: String = #""emptyDir":{}"#) throws
    -> String
  {
    let containers = list(others + 1) { #"{"name":"c\#($0)"\#($0 == 0 ? "," + fields : "")}"# }
    let text =
      #"{"metadata":{"name":"p"},"spec":{"containers":\#(containers),"volumes":[{"name":"v",\#(volume)}]}}"#
    let key = try #require(PodConfigSources.key(.configMap, "map", in: "default"))
    let sources = [key: ["key": Bytes(Self.large)]]
    var reading = PodDecodingContext()
    reading.runtime = .containers
    reading.configSources = sources
    let setup = try #require(
      try Pod(decoding: Bytes(text), uid: "u", for: reading).ociConfiguration)
    var image = UnpackedImage(id: "")
    image.command = ["true"]
    do throws(PodError) {
      _ = try setup.templates[0].makeContainerSpec(
        image: image, in: setup, decodingContext: reading)
      _ = try setup.volumes.desiredContents(
        sources: sources, tokens: [:], fields: setup.fieldResolver(for: reading))
      return ""
    } catch {
      return error.message
    }
  }

  @Test func `an oversized expansion fails the container and names the field`() throws {
    let tenfold = list(10) {
      #"{"name":"A\#($0)","value":"\#(String(repeating: $0 == 0 ? "x" : "$(A\($0 - 1))", count: 10))"}"#
    }
    let arguments = list(1000) { _ in #""$(A)""# }
    let maps = list(1000) { #"{"prefix":"P\#($0)","configMapRef":{"name":"map"}}"# }
    let keys = list(1000) {
      #"{"name":"K\#($0)","valueFrom":{"configMapKeyRef":{"name":"map","key":"key"}}}"#
    }
    let cases = [
      "env[5]": #""env":\#(tenfold)"#, "env[20]": #""env":\#(keys)"#,
      "envFrom[20]": #""envFrom":\#(maps)"#,
      "command": #"\#(Self.variable),"command":["$(A)$(A)"]"#,
      "args": #"\#(Self.variable),"args":\#(arguments)"#,
      "readinessProbe.exec.command":
        #"\#(Self.variable),"readinessProbe":{"exec":{"command":\#(arguments)}}"#,
      "volumeMounts[0].subPathExpr":
        #"\#(Self.variable),"volumeMounts":[{"name":"v","mountPath":"/v","subPathExpr":"$(A)"}]"#,
    ]
    for (field, fields) in cases {
      let message = try failure(fields)
      #expect(message.hasPrefix("spec.containers[0].\(field): "))
    }
  }

  /// execve(2): MAX_ARG_STRLEN is 131,072 bytes, including the terminating zero.
  @Test(arguments: [(131_069, true), (131_070, false)])
  func `the longest variable that Linux allows is accepted`(count: Int, isAccepted: Bool) throws {
    let message = try failure(
      #""env":[{"name":"A","value":"\#(String(repeating: "x", count: count))"}]"#)
    #expect(message.isEmpty == isAccepted)
  }

  @Test func `the total expansion size of a pod is limited`() throws {
    #expect(try failure(Self.variable, others: 100) == "")
    #expect(try failure(Self.variable, others: 200).hasPrefix("spec.containers[0].env[0]"))
    #expect(throws: PodError.self) { try failure(Self.variable, others: 5000) }
    let items = list(1000) { #"{"key":"key","path":"f\#($0)"}"# }
    let message = try failure(
      #""volumeMounts":[{"name":"v","mountPath":"/v"}]"#,
      volume: #""configMap":{"name":"map","items":\#(items)}"#)
    #expect(message.hasSuffix("of projected files"))
  }
}

import Base
import ImageStoreCore
import JSON
import Objects
import Testing

@testable import NodeAgentCore

/// The expectations follow the kubelet and containerd.
@Suite struct `Decoding of container specs` {
  private var reading = PodDecodingContext()

  init() {
    reading.runtime = .containers
    let data: [String: Bytes] = ["zero": Bytes([97, 0, 98]), "binary": Bytes([0xFF, 0xC3, 0x28])]
    reading.configSources = [ObjectKey(.secret, namespace: "default", name: "s"): data]
  }

  private func setup(_ container: String) throws -> OCIPodConfiguration {
    let text = """
      {"metadata":{"name":"web"},
       "spec":{"containers":[{"name":"main","image":"web:1","command":["x"],\(container)}]}}
      """
    return try #require(try Pod(decoding: Bytes(text), uid: "u1", for: reading).ociConfiguration)
  }

  private func traits(_ container: String) throws -> ContainerLifecycleSettings {
    let value = try JSONValue(parsing: Bytes("{\(container)}"))
    return try ContainerLifecycleSettings(PodReader(value, path: "container"), for: reading)
  }

  @Test func `variables are expanded in a probe's command, but not in a hook's command`() throws {
    let exec = #"{"exec":{"command":["test","$(A)","$$(A)","$(B)"]}}"#
    let traits = try traits(
      #""env":[{"name":"A","value":"x"}],"livenessProbe":\#(exec),"lifecycle":{"preStop":\#(exec)}"#
    )
    #expect(traits.liveness?.action == .exec(["test", "x", "$(A)", "$(B)"]))
    #expect(traits.preStop == .exec(["test", "$(A)", "$$(A)", "$(B)"]))
  }

  @Test func `a probe's path may contain spaces and non-ASCII characters`() throws {
    let traits = try traits(#""readinessProbe":{"httpGet":{"port":80,"path":"/a b%2F?q=é"}}"#)
    var get = ContainerAction.HTTPGet(port: 80)
    get.path = "/a%20b%2F?q=%C3%A9"
    #expect(traits.readiness?.action == .httpGet(get))
  }

  @Test func `an image may set its own HOSTNAME`() throws {
    let setup = try setup(#""env":[]"#)
    var image = UnpackedImage(id: "sha256:1")
    image.environment = ["HOSTNAME=0.0.0.0"]
    let spec = try setup.templates[0].makeContainerSpec(
      image: image, in: setup, decodingContext: reading)
    #expect(spec.environment.filter { $0.name == "HOSTNAME" }.map(\.value) == ["0.0.0.0"])
  }

  @Test(arguments: ["zero", "binary"])
  func `a value that is invalid for an environment variable is reported, not altered`(key: String)
    throws
  {
    let setup = try setup(
      #""env":[{"name":"A","valueFrom":{"secretKeyRef":{"name":"s","key":"\#(key)"}}}]"#)
    let error = #expect(throws: PodError.self) {
      try setup.templates[0].makeContainerSpec(
        image: UnpackedImage(id: "sha256:1"), in: setup, decodingContext: reading)
    }
    #expect(error?.message.hasPrefix("key \(key) in Secret default/s is binary data") == true)
  }
}

import Base
import DeliveryCore
import ImageStoreCore
import Testing

@Suite struct `The docker-registry request log` {
  private var log = RegistryLogParser()
  private var effects: [RegistryLogParser.Effect] = []

  /// Returns a log line. Without a status, it reports the start of a request.
  private func line(_ method: String, _ target: String, status: Int? = nil) -> [UInt8] {
    let end = status.map { #""http.response.status":\#($0),"msg":"response completed""# }
    let text = """
      {"http.request.id":"7","http.request.method":"\(method)","http.request.uri":"\(target)",\
      \(end ?? #""msg":"authorized request""#)}

      """
    return Array(text.utf8)
  }

  private mutating func receive(_ bytes: [UInt8]) {
    log.receive(Bytes(bytes), at: Instant(nanoseconds: 0), into: &effects)
  }

  @Test(arguments: ["sha256:", "uploads/1?_state=x&digest=sha256%3A", "uploads/?mount=sha256%3a"])
  mutating func `a blob counts as in use from the start of a request for it`(form: String) {
    let target = "/v2/manifests/blobs/" + form + digest(1).hex
    for byte in line("PUT", target) { receive([byte]) }
    #expect(effects == [.markUsed(digest(1))])
    #expect(log.digestsInUse == [digest(1)] && !log.isChangingManifest)
    receive(line("PUT", target, status: 201))
    #expect(log.digestsInUse.isEmpty && log.isComplete)
  }

  @Test mutating func `reports whether a manifest is being written`() {
    receive(line("PUT", "/v2/app/manifests/1"))
    #expect(log.isChangingManifest)
    receive(line("PUT", "/v2/app/manifests/1", status: 400))
    #expect(!log.isChangingManifest)
  }

  @Test
  mutating func `the log is marked incomplete if a request succeeds whose start was not logged`() {
    receive(line("GET", "/v2/", status: 401))
    #expect(log.isComplete)
    receive(line("GET", "/v2/", status: 200))
    #expect(!log.isComplete)
  }

  @Test mutating func `the log is parsed correctly again after any corrupt line`() {
    var random = PRNG(seed: 1)
    let validLine = line("HEAD", "/v2/app/blobs/\(digest(2))")
    for _ in 0..<1000 {
      var damaged = validLine
      damaged[random.randomBelow(validLine.count - 1)] = UInt8(truncatingIfNeeded: random.next())
      receive(damaged)
      effects = []
      receive(validLine)
      #expect(effects == [.markUsed(digest(2))])
    }
  }
}

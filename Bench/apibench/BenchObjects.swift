import Base

/// The manifests of the objects that the benchmark creates.
enum BenchObjects {
  private static let container = """
    {"name":"main","image":"registry.k8s.io/pause:3.10",
     "resources":{"requests":{"cpu":"1m","memory":"1Mi"}}}
    """

  static func pod(_ number: Int) -> String {
    """
    {"apiVersion":"v1","kind":"Pod","metadata":{"name":"pod-\(number)",
     "labels":{"app":"bare"}},"spec":{"containers":[\(container)]}}
    """
  }

  static var deployment: String {
    """
    {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web"},
     "spec":{"replicas":0,"selector":{"matchLabels":{"app":"web"}},"template":{
     "metadata":{"labels":{"app":"web"}},"spec":{"terminationGracePeriodSeconds":1,
     "containers":[\(container)]}}}}
    """
  }

  private static let running = Array(#""phase":"Running""#.utf8)
  private static let name = Array(#""name":"pod-"#.utf8)

  /// Returns the pod's name if a watch line shows it as running. The line is not parsed, because
  /// the clients share two cores with the servers under test.
  static func runningPod(_ line: Bytes) -> String? {
    let bytes = line.array
    guard offset(of: running, in: bytes) != nil, let start = offset(of: name, in: bytes) else {
      return nil
    }
    let rest = bytes[(start + name.count)...].prefix { $0 != UInt8(ascii: "\"") }
    return String(decoding: rest, as: UTF8.self)
  }

  private static func offset(of pattern: [UInt8], in bytes: [UInt8]) -> Int? {
    guard bytes.count >= pattern.count else { return nil }
    for start in 0...(bytes.count - pattern.count) where bytes[start] == pattern[0] {
      if bytes[start..<start + pattern.count].elementsEqual(pattern) { return start }
    }
    return nil
  }
}

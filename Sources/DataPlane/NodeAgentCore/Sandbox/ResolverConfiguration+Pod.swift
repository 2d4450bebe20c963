import JSON
import DNS

extension ResolverConfiguration {
  init(_ reader: PodReader) throws(PodError) {
    self.init()
    servers = try reader["nameservers"].textList()
    searches = try reader["searches"].textList()
    options = try reader["options"].readNameValuePairs().map {
      $0.value.isEmpty ? $0.name : "\($0.name):\($0.value)"
    }
  }
}

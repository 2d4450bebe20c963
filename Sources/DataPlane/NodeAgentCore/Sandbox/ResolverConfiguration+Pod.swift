import DNS

extension ResolverConfiguration {
  /// Reads a core/v1 PodDNSConfig.
  init(_ reader: PodReader) throws(PodError) {
    self.init()
    servers = try reader.texts("nameservers")
    searches = try reader.texts("searches")
    options = try reader.readers("options").map { option throws(PodError) in
      let (name, value) = (try option.required("name"), try option.text("value") ?? "")
      return value.isEmpty ? name : "\(name):\(value)"
    }
  }
}

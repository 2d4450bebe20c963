import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

extension S3Client {
  private static let partBytesMin: UInt64 = 8 << 20
  private static let partsMax: UInt64 = 10_000

  /// Uploads a file, and then reads the object to verify it. An object that differs is deleted.
  func upload(_ path: String, to location: S3Location) async throws {
    let (sent, received) = (Digest(.sha256), Digest(.sha256))
    do {
      try await putFile(path, at: location, digest: sent)
    } catch let error as Errno {
      throw CommandError("cannot upload \(location): \(error)")
    }
    var progress = BackupProgress("verifying upload", steps: steps)
    try await send(S3Request("GET", location), to: "verify \(location) after the upload") { part in
      received.update(part)
      progress.addProcessedBytes(part.count)
    }
    guard received.finish() == sent.finish() else {
      try await delete(location)
      throw CommandError(
        "cannot verify \(location): the server returned different data than was uploaded, "
          + "so the object was deleted", advice: "check the storage server")
    }
    steps?.printStep("s3", "uploaded and verified \(location)")
  }

  /// Lists the objects whose keys start with the location's key and have no further slash.
  func list(_ prefix: S3Location) async throws -> [S3Listing.Object] {
    var query = ["list-type": "2", "prefix": prefix.key, "delimiter": "/"]
    var objects: [S3Listing.Object] = []
    var tokens: Set<String?> = []
    repeat {
      let request = S3Request("GET", prefix.withKey(""), query: query)
      let body = try await send(request, to: "list \(prefix)").document
      guard let page = S3Listing(body), tokens.insert(page.next).inserted else {
        throw CommandError(
          "cannot list \(prefix): the response is not a valid S3 listing",
          advice: "check --s3-endpoint")
      }
      objects += page.objects.filter { $0.key.hasPrefix(bytes: prefix.key) }
      query["continuation-token"] = page.next
    } while query["continuation-token"] != nil
    return objects
  }

  func delete(_ location: S3Location) async throws {
    try await send(S3Request("DELETE", location), to: "delete \(location)")
  }

  private func putFile(_ path: String, at location: S3Location, digest: Digest) async throws {
    let operation = "upload \(location)"
    let file = try Files.open(path, .read)
    let size = try file.status().size
    let partBytes = Int(max(Self.partBytesMin, size / Self.partsMax + 1))
    guard size > partBytes else {
      let body = try file.readToEnd()
      try await send(S3Request("PUT", location, body: body), to: operation)
      return digest.update(body)
    }
    let created = try await send(S3Request("POST", location, query: ["uploads": ""]), to: operation)
    guard let id = S3XMLDocument(created.document)["UploadId"] else {
      throw CommandError("cannot upload \(location): the server returned no upload ID")
    }
    do {
      var tags: [String] = []
      var progress = BackupProgress("uploading", steps: steps, totalBytes: size)
      for offset in stride(from: 0, to: size, by: partBytes) {
        let part = try file.read(partBytes, at: offset)
        digest.update(part)
        let query = ["uploadId": id, "partNumber": "\(tags.count + 1)"]
        let put = S3Request("PUT", location, query: query, body: part)
        tags.append(try await send(put, to: operation).tag?.text ?? "")
        progress.addProcessedBytes(part.count)
      }
      let body = S3XMLDocument.completeUploadBody(ofParts: tags)
      try await send(
        S3Request("POST", location, query: ["uploadId": id], body: body), to: operation)
    } catch {
      do {
        let abort = S3Request("DELETE", location, query: ["uploadId": id])
        try await send(abort, to: "abort the upload of \(location)")
      } catch {
        printError("Warning: the uploaded parts remain in the bucket: \(error)")
      }
      throw error
    }
  }
}

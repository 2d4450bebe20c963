// Written by schema/generate.py from schema/etcd.txt. Do not edit.

import EtcdAPI

extension GatewaySchema {
  static let methodRows: [MethodRow] = [
    (.range, 0, 1),
    (.rangeStream, 0, 2),
    (.put, 3, 4),
    (.deleteRange, 5, 6),
    (.txn, 7, 8),
    (.compact, 9, 10),
    (.watch, 11, 12),
    (.leaseGrant, 13, 14),
    (.leaseRevoke, 15, 16),
    (.leaseKeepAlive, 17, 18),
    (.leaseTimeToLive, 19, 20),
    (.leaseLeases, 21, 22),
    (.memberAdd, 23, 24),
    (.memberRemove, 25, 26),
    (.memberUpdate, 27, 28),
    (.memberList, 29, 30),
    (.memberPromote, 31, 32),
    (.alarm, 33, 34),
    (.status, 35, 36),
    (.defragment, 37, 38),
    (.hash, 39, 40),
    (.hashKV, 41, 42),
    (.snapshot, 43, 44),
    (.moveLeader, 45, 46),
    (.downgrade, 47, 48),
    (.authEnable, 49, 50),
    (.authDisable, 51, 52),
    (.authStatus, 53, 54),
    (.authenticate, 55, 56),
    (.userAdd, 57, 58),
    (.userGet, 59, 60),
    (.userList, 61, 62),
    (.userDelete, 63, 64),
    (.userChangePassword, 65, 66),
    (.userGrantRole, 67, 68),
    (.userRevokeRole, 69, 70),
    (.roleAdd, 71, 72),
    (.roleGet, 73, 74),
    (.roleList, 75, 76),
    (.roleDelete, 77, 78),
    (.roleGrantPermission, 79, 80),
    (.roleRevokePermission, 81, 82),
    (.lockLock, 83, 84),
    (.lockUnlock, 85, 86),
    (.electionCampaign, 87, 88),
    (.electionProclaim, 89, 90),
    (.electionLeader, 91, 92),
    (.electionObserve, 91, 92),
    (.electionResign, 93, 94),
  ]

  static let fieldRows: [FieldRow] = [
    // RangeRequest
    (0, "key", 1, .bytes, .single),
    (0, "range_end", 2, .bytes, .single),
    (0, "limit", 3, .int64, .single),
    (0, "revision", 4, .int64, .single),
    (0, "sort_order", 5, .enumeration(0), .single),
    (0, "sort_target", 6, .enumeration(1), .single),
    (0, "serializable", 7, .bool, .single),
    (0, "keys_only", 8, .bool, .single),
    (0, "count_only", 9, .bool, .single),
    (0, "min_mod_revision", 10, .int64, .single),
    (0, "max_mod_revision", 11, .int64, .single),
    (0, "min_create_revision", 12, .int64, .single),
    (0, "max_create_revision", 13, .int64, .single),
    // RangeResponse
    (1, "header", 1, .message(95), .single),
    (1, "kvs", 2, .message(96), .repeated),
    (1, "more", 3, .bool, .single),
    (1, "count", 4, .int64, .single),
    // RangeStreamResponse
    (2, "range_response", 1, .message(1), .single),
    // PutRequest
    (3, "key", 1, .bytes, .single),
    (3, "value", 2, .bytes, .single),
    (3, "lease", 3, .int64, .single),
    (3, "prev_kv", 4, .bool, .single),
    (3, "ignore_value", 5, .bool, .single),
    (3, "ignore_lease", 6, .bool, .single),
    // PutResponse
    (4, "header", 1, .message(95), .single),
    (4, "prev_kv", 2, .message(96), .single),
    // DeleteRangeRequest
    (5, "key", 1, .bytes, .single),
    (5, "range_end", 2, .bytes, .single),
    (5, "prev_kv", 3, .bool, .single),
    // DeleteRangeResponse
    (6, "header", 1, .message(95), .single),
    (6, "deleted", 2, .int64, .single),
    (6, "prev_kvs", 3, .message(96), .repeated),
    // TxnRequest
    (7, "compare", 1, .message(97), .repeated),
    (7, "success", 2, .message(98), .repeated),
    (7, "failure", 3, .message(98), .repeated),
    // TxnResponse
    (8, "header", 1, .message(95), .single),
    (8, "succeeded", 2, .bool, .single),
    (8, "responses", 3, .message(99), .repeated),
    // CompactionRequest
    (9, "revision", 1, .int64, .single),
    (9, "physical", 2, .bool, .single),
    // CompactionResponse
    (10, "header", 1, .message(95), .single),
    // WatchRequest
    (11, "create_request", 1, .message(100), .oneof),
    (11, "cancel_request", 2, .message(101), .oneof),
    (11, "progress_request", 3, .message(102), .oneof),
    // WatchResponse
    (12, "header", 1, .message(95), .single),
    (12, "watch_id", 2, .int64, .single),
    (12, "created", 3, .bool, .single),
    (12, "canceled", 4, .bool, .single),
    (12, "compact_revision", 5, .int64, .single),
    (12, "cancel_reason", 6, .string, .single),
    (12, "fragment", 7, .bool, .single),
    (12, "events", 11, .message(103), .repeated),
    // LeaseGrantRequest
    (13, "TTL", 1, .int64, .single),
    (13, "ID", 2, .int64, .single),
    // LeaseGrantResponse
    (14, "header", 1, .message(95), .single),
    (14, "ID", 2, .int64, .single),
    (14, "TTL", 3, .int64, .single),
    (14, "error", 4, .string, .single),
    // LeaseRevokeRequest
    (15, "ID", 1, .int64, .single),
    // LeaseRevokeResponse
    (16, "header", 1, .message(95), .single),
    // LeaseKeepAliveRequest
    (17, "ID", 1, .int64, .single),
    // LeaseKeepAliveResponse
    (18, "header", 1, .message(95), .single),
    (18, "ID", 2, .int64, .single),
    (18, "TTL", 3, .int64, .single),
    // LeaseTimeToLiveRequest
    (19, "ID", 1, .int64, .single),
    (19, "keys", 2, .bool, .single),
    // LeaseTimeToLiveResponse
    (20, "header", 1, .message(95), .single),
    (20, "ID", 2, .int64, .single),
    (20, "TTL", 3, .int64, .single),
    (20, "grantedTTL", 4, .int64, .single),
    (20, "keys", 5, .bytes, .repeated),
    // LeaseLeasesResponse
    (22, "header", 1, .message(95), .single),
    (22, "leases", 2, .message(104), .repeated),
    // MemberAddRequest
    (23, "peerURLs", 1, .string, .repeated),
    (23, "isLearner", 2, .bool, .single),
    // MemberAddResponse
    (24, "header", 1, .message(95), .single),
    (24, "member", 2, .message(105), .single),
    (24, "members", 3, .message(105), .repeated),
    // MemberRemoveRequest
    (25, "ID", 1, .uint64, .single),
    // MemberRemoveResponse
    (26, "header", 1, .message(95), .single),
    (26, "members", 2, .message(105), .repeated),
    // MemberUpdateRequest
    (27, "ID", 1, .uint64, .single),
    (27, "peerURLs", 2, .string, .repeated),
    // MemberUpdateResponse
    (28, "header", 1, .message(95), .single),
    (28, "members", 2, .message(105), .repeated),
    // MemberListRequest
    (29, "linearizable", 1, .bool, .single),
    // MemberListResponse
    (30, "header", 1, .message(95), .single),
    (30, "members", 2, .message(105), .repeated),
    // MemberPromoteRequest
    (31, "ID", 1, .uint64, .single),
    // MemberPromoteResponse
    (32, "header", 1, .message(95), .single),
    (32, "members", 2, .message(105), .repeated),
    // AlarmRequest
    (33, "action", 1, .enumeration(2), .single),
    (33, "memberID", 2, .uint64, .single),
    (33, "alarm", 3, .enumeration(3), .single),
    // AlarmResponse
    (34, "header", 1, .message(95), .single),
    (34, "alarms", 2, .message(106), .repeated),
    // StatusResponse
    (36, "header", 1, .message(95), .single),
    (36, "version", 2, .string, .single),
    (36, "dbSize", 3, .int64, .single),
    (36, "leader", 4, .uint64, .single),
    (36, "raftIndex", 5, .uint64, .single),
    (36, "raftTerm", 6, .uint64, .single),
    (36, "raftAppliedIndex", 7, .uint64, .single),
    (36, "errors", 8, .string, .repeated),
    (36, "dbSizeInUse", 9, .int64, .single),
    (36, "isLearner", 10, .bool, .single),
    (36, "storageVersion", 11, .string, .single),
    (36, "dbSizeQuota", 12, .int64, .single),
    (36, "downgradeInfo", 13, .message(107), .single),
    // DefragmentResponse
    (38, "header", 1, .message(95), .single),
    // HashResponse
    (40, "header", 1, .message(95), .single),
    (40, "hash", 2, .uint32, .single),
    // HashKVRequest
    (41, "revision", 1, .int64, .single),
    // HashKVResponse
    (42, "header", 1, .message(95), .single),
    (42, "hash", 2, .uint32, .single),
    (42, "compact_revision", 3, .int64, .single),
    (42, "hash_revision", 4, .int64, .single),
    // SnapshotResponse
    (44, "header", 1, .message(95), .single),
    (44, "remaining_bytes", 2, .uint64, .single),
    (44, "blob", 3, .bytes, .single),
    (44, "version", 4, .string, .single),
    // MoveLeaderRequest
    (45, "targetID", 1, .uint64, .single),
    // MoveLeaderResponse
    (46, "header", 1, .message(95), .single),
    // DowngradeRequest
    (47, "action", 1, .enumeration(4), .single),
    (47, "version", 2, .string, .single),
    // DowngradeResponse
    (48, "header", 1, .message(95), .single),
    (48, "version", 2, .string, .single),
    // AuthEnableResponse
    (50, "header", 1, .message(95), .single),
    // AuthDisableResponse
    (52, "header", 1, .message(95), .single),
    // AuthStatusResponse
    (54, "header", 1, .message(95), .single),
    (54, "enabled", 2, .bool, .single),
    (54, "authRevision", 3, .uint64, .single),
    // AuthenticateRequest
    (55, "name", 1, .string, .single),
    (55, "password", 2, .string, .single),
    // AuthenticateResponse
    (56, "header", 1, .message(95), .single),
    (56, "token", 2, .string, .single),
    // AuthUserAddRequest
    (57, "name", 1, .string, .single),
    (57, "password", 2, .string, .single),
    (57, "options", 3, .message(108), .single),
    (57, "hashedPassword", 4, .string, .single),
    // AuthUserAddResponse
    (58, "header", 1, .message(95), .single),
    // AuthUserGetRequest
    (59, "name", 1, .string, .single),
    // AuthUserGetResponse
    (60, "header", 1, .message(95), .single),
    (60, "roles", 2, .string, .repeated),
    // AuthUserListResponse
    (62, "header", 1, .message(95), .single),
    (62, "users", 2, .string, .repeated),
    // AuthUserDeleteRequest
    (63, "name", 1, .string, .single),
    // AuthUserDeleteResponse
    (64, "header", 1, .message(95), .single),
    // AuthUserChangePasswordRequest
    (65, "name", 1, .string, .single),
    (65, "password", 2, .string, .single),
    (65, "hashedPassword", 3, .string, .single),
    // AuthUserChangePasswordResponse
    (66, "header", 1, .message(95), .single),
    // AuthUserGrantRoleRequest
    (67, "user", 1, .string, .single),
    (67, "role", 2, .string, .single),
    // AuthUserGrantRoleResponse
    (68, "header", 1, .message(95), .single),
    // AuthUserRevokeRoleRequest
    (69, "name", 1, .string, .single),
    (69, "role", 2, .string, .single),
    // AuthUserRevokeRoleResponse
    (70, "header", 1, .message(95), .single),
    // AuthRoleAddRequest
    (71, "name", 1, .string, .single),
    // AuthRoleAddResponse
    (72, "header", 1, .message(95), .single),
    // AuthRoleGetRequest
    (73, "role", 1, .string, .single),
    // AuthRoleGetResponse
    (74, "header", 1, .message(95), .single),
    (74, "perm", 2, .message(109), .repeated),
    // AuthRoleListResponse
    (76, "header", 1, .message(95), .single),
    (76, "roles", 2, .string, .repeated),
    // AuthRoleDeleteRequest
    (77, "role", 1, .string, .single),
    // AuthRoleDeleteResponse
    (78, "header", 1, .message(95), .single),
    // AuthRoleGrantPermissionRequest
    (79, "name", 1, .string, .single),
    (79, "perm", 2, .message(109), .single),
    // AuthRoleGrantPermissionResponse
    (80, "header", 1, .message(95), .single),
    // AuthRoleRevokePermissionRequest
    (81, "role", 1, .string, .single),
    (81, "key", 2, .bytes, .single),
    (81, "range_end", 3, .bytes, .single),
    // AuthRoleRevokePermissionResponse
    (82, "header", 1, .message(95), .single),
    // LockRequest
    (83, "name", 1, .bytes, .single),
    (83, "lease", 2, .int64, .single),
    // LockResponse
    (84, "header", 1, .message(95), .single),
    (84, "key", 2, .bytes, .single),
    // UnlockRequest
    (85, "key", 1, .bytes, .single),
    // UnlockResponse
    (86, "header", 1, .message(95), .single),
    // CampaignRequest
    (87, "name", 1, .bytes, .single),
    (87, "lease", 2, .int64, .single),
    (87, "value", 3, .bytes, .single),
    // CampaignResponse
    (88, "header", 1, .message(95), .single),
    (88, "leader", 2, .message(110), .single),
    // ProclaimRequest
    (89, "leader", 1, .message(110), .single),
    (89, "value", 2, .bytes, .single),
    // ProclaimResponse
    (90, "header", 1, .message(95), .single),
    // LeaderRequest
    (91, "name", 1, .bytes, .single),
    // LeaderResponse
    (92, "header", 1, .message(95), .single),
    (92, "kv", 2, .message(96), .single),
    // ResignRequest
    (93, "leader", 1, .message(110), .single),
    // ResignResponse
    (94, "header", 1, .message(95), .single),
    // ResponseHeader
    (95, "cluster_id", 1, .uint64, .single),
    (95, "member_id", 2, .uint64, .single),
    (95, "revision", 3, .int64, .single),
    (95, "raft_term", 4, .uint64, .single),
    // KeyValue
    (96, "key", 1, .bytes, .single),
    (96, "create_revision", 2, .int64, .single),
    (96, "mod_revision", 3, .int64, .single),
    (96, "version", 4, .int64, .single),
    (96, "value", 5, .bytes, .single),
    (96, "lease", 6, .int64, .single),
    // Compare
    (97, "result", 1, .enumeration(5), .single),
    (97, "target", 2, .enumeration(6), .single),
    (97, "key", 3, .bytes, .single),
    (97, "range_end", 64, .bytes, .single),
    (97, "version", 4, .int64, .oneof),
    (97, "create_revision", 5, .int64, .oneof),
    (97, "mod_revision", 6, .int64, .oneof),
    (97, "value", 7, .bytes, .oneof),
    (97, "lease", 8, .int64, .oneof),
    // RequestOp
    (98, "request_range", 1, .message(0), .oneof),
    (98, "request_put", 2, .message(3), .oneof),
    (98, "request_delete_range", 3, .message(5), .oneof),
    (98, "request_txn", 4, .message(7), .oneof),
    // ResponseOp
    (99, "response_range", 1, .message(1), .oneof),
    (99, "response_put", 2, .message(4), .oneof),
    (99, "response_delete_range", 3, .message(6), .oneof),
    (99, "response_txn", 4, .message(8), .oneof),
    // WatchCreateRequest
    (100, "key", 1, .bytes, .single),
    (100, "range_end", 2, .bytes, .single),
    (100, "start_revision", 3, .int64, .single),
    (100, "progress_notify", 4, .bool, .single),
    (100, "filters", 5, .enumeration(7), .repeated),
    (100, "prev_kv", 6, .bool, .single),
    (100, "watch_id", 7, .int64, .single),
    (100, "fragment", 8, .bool, .single),
    // WatchCancelRequest
    (101, "watch_id", 1, .int64, .single),
    // Event
    (103, "type", 1, .enumeration(8), .single),
    (103, "kv", 2, .message(96), .single),
    (103, "prev_kv", 3, .message(96), .single),
    // LeaseStatus
    (104, "ID", 1, .int64, .single),
    // Member
    (105, "ID", 1, .uint64, .single),
    (105, "name", 2, .string, .single),
    (105, "peerURLs", 3, .string, .repeated),
    (105, "clientURLs", 4, .string, .repeated),
    (105, "isLearner", 5, .bool, .single),
    // AlarmMember
    (106, "memberID", 1, .uint64, .single),
    (106, "alarm", 2, .enumeration(3), .single),
    // DowngradeInfo
    (107, "enabled", 1, .bool, .single),
    (107, "targetVersion", 2, .string, .single),
    // UserAddOptions
    (108, "no_password", 1, .bool, .single),
    // Permission
    (109, "permType", 1, .enumeration(9), .single),
    (109, "key", 2, .bytes, .single),
    (109, "range_end", 3, .bytes, .single),
    // LeaderKey
    (110, "name", 1, .bytes, .single),
    (110, "key", 2, .bytes, .single),
    (110, "rev", 3, .int64, .single),
    (110, "lease", 4, .int64, .single),
  ]

  static let enumRows: [EnumRow] = [
    // RangeRequest.SortOrder
    (0, "NONE", 0),
    (0, "ASCEND", 1),
    (0, "DESCEND", 2),
    // RangeRequest.SortTarget
    (1, "KEY", 0),
    (1, "VERSION", 1),
    (1, "CREATE", 2),
    (1, "MOD", 3),
    (1, "VALUE", 4),
    // AlarmRequest.AlarmAction
    (2, "GET", 0),
    (2, "ACTIVATE", 1),
    (2, "DEACTIVATE", 2),
    // AlarmType
    (3, "NONE", 0),
    (3, "NOSPACE", 1),
    (3, "CORRUPT", 2),
    // DowngradeRequest.DowngradeAction
    (4, "VALIDATE", 0),
    (4, "ENABLE", 1),
    (4, "CANCEL", 2),
    // Compare.CompareResult
    (5, "EQUAL", 0),
    (5, "GREATER", 1),
    (5, "LESS", 2),
    (5, "NOT_EQUAL", 3),
    // Compare.CompareTarget
    (6, "VERSION", 0),
    (6, "CREATE", 1),
    (6, "MOD", 2),
    (6, "VALUE", 3),
    (6, "LEASE", 4),
    // WatchCreateRequest.FilterType
    (7, "NOPUT", 0),
    (7, "NODELETE", 1),
    // Event.EventType
    (8, "PUT", 0),
    (8, "DELETE", 1),
    // Permission.Type
    (9, "READ", 0),
    (9, "WRITE", 1),
    (9, "READWRITE", 2),
  ]

  static let messageCount = 111
  static let enumCount = 10
}

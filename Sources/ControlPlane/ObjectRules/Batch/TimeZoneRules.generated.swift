// Written by generate_zones.py from the IANA time zone database 2026f
// (https://www.iana.org/time-zones), which is in the public domain.
// swift-format-ignore-file

extension TimeZoneRules {
  /// Calls `add` with each set of rules and its zones' names, separated by white space.
  static func database(_ add: (TimeZoneRules, String) -> Void) {
    add(TimeZoneRules(offset: 0), """
      Africa/Abidjan Africa/Accra Africa/Bamako Africa/Banjul Africa/Bissau Africa/Conakry
      Africa/Dakar Africa/Freetown Africa/Lome Africa/Monrovia Africa/Nouakchott Africa/Ouagadougou
      Africa/Sao_Tome Africa/Timbuktu America/Danmarkshavn Atlantic/Reykjavik Atlantic/St_Helena
      Etc/GMT Etc/GMT+0 Etc/GMT-0 Etc/GMT0 Etc/Greenwich Etc/UCT Etc/UTC Etc/Universal Etc/Zulu
      Factory GMT GMT+0 GMT-0 GMT0 Greenwich Iceland UCT UTC Universal Zulu
      """)
    add(TimeZoneRules(offset: 10800), """
      Africa/Addis_Ababa Africa/Asmara Africa/Asmera Africa/Dar_es_Salaam Africa/Djibouti
      Africa/Kampala Africa/Mogadishu Africa/Nairobi Antarctica/Syowa Asia/Aden Asia/Amman
      Asia/Baghdad Asia/Bahrain Asia/Damascus Asia/Istanbul Asia/Kuwait Asia/Qatar Asia/Riyadh
      Etc/GMT-3 Europe/Istanbul Europe/Kirov Europe/Minsk Europe/Moscow Europe/Simferopol
      Europe/Volgograd Indian/Antananarivo Indian/Comoro Indian/Mayotte Turkey W-SU
      """)
    add(TimeZoneRules(offset: 3600), """
      Africa/Algiers Africa/Bangui Africa/Brazzaville Africa/Douala Africa/Kinshasa Africa/Lagos
      Africa/Libreville Africa/Luanda Africa/Malabo Africa/Ndjamena Africa/Niamey Africa/Porto-Novo
      Africa/Tunis Etc/GMT-1
      """)
    add(TimeZoneRules(offset: 7200), """
      Africa/Blantyre Africa/Bujumbura Africa/Gaborone Africa/Harare Africa/Johannesburg Africa/Juba
      Africa/Khartoum Africa/Kigali Africa/Lubumbashi Africa/Lusaka Africa/Maputo Africa/Maseru
      Africa/Mbabane Africa/Tripoli Africa/Windhoek Etc/GMT-2 Europe/Kaliningrad Libya
      """)
    add(TimeZoneRules(offset: 10800, yearly: [
      YearlyChange(month: 4, week: 5, weekday: 5, second: -7200, offset: 10800),
      YearlyChange(month: 10, week: 5, weekday: 4, second: 75600, offset: 7200),
    ]), """
      Africa/Cairo Egypt
      """)
    add(TimeZoneRules(offset: 3600, changes: [
      OffsetChange(at: 1740276000, offset: 0),
      OffsetChange(at: 1743904800, offset: 3600),
      OffsetChange(at: 1771120800, offset: 0),
      OffsetChange(at: 1774144800, offset: 3600),
      OffsetChange(at: 1789866000, offset: 0),
    ]), """
      Africa/Casablanca Africa/El_Aaiun
      """)
    add(TimeZoneRules(offset: 7200, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: 7200),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: 3600),
    ]), """
      Africa/Ceuta Arctic/Longyearbyen Atlantic/Jan_Mayen CET Europe/Amsterdam Europe/Andorra
      Europe/Belgrade Europe/Berlin Europe/Bratislava Europe/Brussels Europe/Budapest
      Europe/Busingen Europe/Copenhagen Europe/Gibraltar Europe/Ljubljana Europe/Luxembourg
      Europe/Madrid Europe/Malta Europe/Monaco Europe/Oslo Europe/Paris Europe/Podgorica
      Europe/Prague Europe/Rome Europe/San_Marino Europe/Sarajevo Europe/Skopje Europe/Stockholm
      Europe/Tirane Europe/Vaduz Europe/Vatican Europe/Vienna Europe/Warsaw Europe/Zagreb
      Europe/Zurich MET Poland
      """)
    add(TimeZoneRules(offset: -32400, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 43200, offset: -32400),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 39600, offset: -36000),
    ]), """
      America/Adak America/Atka US/Aleutian
      """)
    add(TimeZoneRules(offset: -28800, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 39600, offset: -28800),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 36000, offset: -32400),
    ]), """
      America/Anchorage America/Juneau America/Nome America/Sitka America/Yakutat US/Alaska
      """)
    add(TimeZoneRules(offset: -14400), """
      America/Anguilla America/Antigua America/Aruba America/Barbados America/Blanc-Sablon
      America/Boa_Vista America/Campo_Grande America/Caracas America/Cuiaba America/Curacao
      America/Dominica America/Grenada America/Guadeloupe America/Guyana America/Kralendijk
      America/La_Paz America/Lower_Princes America/Manaus America/Marigot America/Martinique
      America/Montserrat America/Port_of_Spain America/Porto_Velho America/Puerto_Rico
      America/Santo_Domingo America/St_Barthelemy America/St_Kitts America/St_Lucia
      America/St_Thomas America/St_Vincent America/Tortola America/Virgin Brazil/West Etc/GMT+4
      """)
    add(TimeZoneRules(offset: -10800), """
      America/Araguaina America/Argentina/Buenos_Aires America/Argentina/Catamarca
      America/Argentina/ComodRivadavia America/Argentina/Cordoba America/Argentina/Jujuy
      America/Argentina/La_Rioja America/Argentina/Mendoza America/Argentina/Rio_Gallegos
      America/Argentina/Salta America/Argentina/San_Juan America/Argentina/San_Luis
      America/Argentina/Tucuman America/Argentina/Ushuaia America/Asuncion America/Bahia
      America/Belem America/Buenos_Aires America/Catamarca America/Cayenne America/Cordoba
      America/Fortaleza America/Jujuy America/Maceio America/Mendoza America/Montevideo
      America/Paramaribo America/Punta_Arenas America/Recife America/Rosario America/Santarem
      America/Sao_Paulo Antarctica/Palmer Antarctica/Rothera Atlantic/Stanley Brazil/East Etc/GMT+3
      """)
    add(TimeZoneRules(offset: -18000), """
      America/Atikokan America/Bogota America/Cancun America/Cayman America/Coral_Harbour
      America/Eirunepe America/Guayaquil America/Jamaica America/Lima America/Panama
      America/Porto_Acre America/Rio_Branco Brazil/Acre EST Etc/GMT+5 Jamaica
      """)
    add(TimeZoneRules(offset: -21600), """
      America/Bahia_Banderas America/Belize America/Chihuahua America/Costa_Rica America/El_Salvador
      America/Guatemala America/Managua America/Merida America/Mexico_City America/Monterrey
      America/Regina America/Swift_Current America/Tegucigalpa Canada/Saskatchewan Etc/GMT+6
      Mexico/General Pacific/Galapagos
      """)
    add(TimeZoneRules(offset: -21600, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 32400, offset: -21600),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 28800, offset: -25200),
    ]), """
      America/Boise America/Cambridge_Bay America/Denver America/Shiprock MST7MDT Navajo US/Mountain
      """)
    add(TimeZoneRules(offset: -18000, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 28800, offset: -18000),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 25200, offset: -21600),
    ]), """
      America/Chicago America/Indiana/Knox America/Indiana/Tell_City America/Knox_IN
      America/Menominee America/North_Dakota/Center America/North_Dakota/New_Salem
      America/Rankin_Inlet America/Resolute CST6CDT US/Central US/Indiana-Starke
      """)
    add(TimeZoneRules(offset: -25200, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 32400, offset: -21600),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 28800, offset: -25200),
    ]), """
      America/Ciudad_Juarez
      """)
    add(TimeZoneRules(offset: -10800, changes: [
      OffsetChange(at: 1742439600, offset: -10800),
    ]), """
      America/Coyhaique
      """)
    add(TimeZoneRules(offset: -25200), """
      America/Creston America/Dawson America/Dawson_Creek America/Fort_Nelson America/Hermosillo
      America/Mazatlan America/Phoenix America/Whitehorse Canada/Yukon Etc/GMT+7 MST Mexico/BajaSur
      US/Arizona
      """)
    add(TimeZoneRules(offset: -14400, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 25200, offset: -14400),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 21600, offset: -18000),
    ]), """
      America/Detroit America/Fort_Wayne America/Grand_Turk America/Indiana/Indianapolis
      America/Indiana/Marengo America/Indiana/Vevay America/Indiana/Winamac America/Indianapolis
      America/Iqaluit America/Kentucky/Louisville America/Kentucky/Monticello America/Louisville
      America/Montreal America/Nassau America/New_York America/Nipigon America/Pangnirtung
      America/Port-au-Prince America/Thunder_Bay America/Toronto Canada/Eastern EST5EDT
      US/East-Indiana US/Eastern US/Michigan
      """)
    add(TimeZoneRules(offset: -25200, changes: [
      OffsetChange(at: 1741510800, offset: -21600),
      OffsetChange(at: 1762070400, offset: -25200),
      OffsetChange(at: 1772960400, offset: -21600),
      OffsetChange(at: 1793520000, offset: -21600),
    ]), """
      America/Edmonton America/Inuvik America/Yellowknife Canada/Mountain
      """)
    add(TimeZoneRules(offset: -28800, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 36000, offset: -25200),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 32400, offset: -28800),
    ]), """
      America/Ensenada America/Santa_Isabel America/Tijuana Mexico/BajaNorte
      """)
    add(TimeZoneRules(offset: -10800, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 21600, offset: -10800),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 18000, offset: -14400),
    ]), """
      America/Glace_Bay America/Goose_Bay America/Halifax America/Thule Atlantic/Bermuda
      Canada/Atlantic
      """)
    add(TimeZoneRules(offset: -7200, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: -3600),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: -7200),
    ]), """
      America/Godthab America/Nuuk
      """)
    add(TimeZoneRules(offset: -18000, changes: [
      OffsetChange(at: 1741496400, offset: -14400),
      OffsetChange(at: 1762059600, offset: -18000),
      OffsetChange(at: 1772946000, offset: -14400),
      OffsetChange(at: 1825563600, offset: -18000),
    ], yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 18000, offset: -14400),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 18000, offset: -18000),
    ]), """
      America/Havana Cuba
      """)
    add(TimeZoneRules(offset: -18000, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 25200, offset: -14400),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 21600, offset: -18000),
    ]), """
      America/Indiana/Petersburg America/Indiana/Vincennes
      """)
    add(TimeZoneRules(offset: -25200, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 36000, offset: -25200),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 32400, offset: -28800),
    ]), """
      America/Los_Angeles PST8PDT US/Pacific
      """)
    add(TimeZoneRules(offset: -21600, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 28800, offset: -18000),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 25200, offset: -21600),
    ]), """
      America/Matamoros America/North_Dakota/Beulah America/Ojinaga
      """)
    add(TimeZoneRules(offset: -32400, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 39600, offset: -28800),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 36000, offset: -32400),
    ]), """
      America/Metlakatla
      """)
    add(TimeZoneRules(offset: -7200, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 18000, offset: -7200),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 14400, offset: -10800),
    ]), """
      America/Miquelon
      """)
    add(TimeZoneRules(offset: -14400, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 21600, offset: -10800),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 18000, offset: -14400),
    ]), """
      America/Moncton
      """)
    add(TimeZoneRules(offset: -7200), """
      America/Noronha Atlantic/South_Georgia Brazil/DeNoronha Etc/GMT+2
      """)
    add(TimeZoneRules(offset: -21600, changes: [
      OffsetChange(at: 1741507200, offset: -18000),
      OffsetChange(at: 1762066800, offset: -21600),
      OffsetChange(at: 1772956800, offset: -18000),
      OffsetChange(at: 1793516400, offset: -18000),
    ]), """
      America/Rainy_River America/Winnipeg Canada/Central
      """)
    add(TimeZoneRules(offset: -14400, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 6, second: 97200, offset: -14400),
      YearlyChange(month: 9, week: 1, weekday: 6, second: 100800, offset: -10800),
    ]), """
      America/Santiago Chile/Continental
      """)
    add(TimeZoneRules(offset: -3600, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: -3600),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: -7200),
    ]), """
      America/Scoresbysund
      """)
    add(TimeZoneRules(offset: -9000, yearly: [
      YearlyChange(month: 3, week: 2, weekday: 0, second: 19800, offset: -9000),
      YearlyChange(month: 11, week: 1, weekday: 0, second: 16200, offset: -12600),
    ]), """
      America/St_Johns Canada/Newfoundland
      """)
    add(TimeZoneRules(offset: -28800, changes: [
      OffsetChange(at: 1741514400, offset: -25200),
      OffsetChange(at: 1762074000, offset: -28800),
      OffsetChange(at: 1772964000, offset: -25200),
      OffsetChange(at: 1793523600, offset: -25200),
    ]), """
      America/Vancouver Canada/Pacific
      """)
    add(TimeZoneRules(offset: 28800), """
      Antarctica/Casey Asia/Brunei Asia/Choibalsan Asia/Chongqing Asia/Chungking Asia/Harbin
      Asia/Hong_Kong Asia/Irkutsk Asia/Kuala_Lumpur Asia/Kuching Asia/Macao Asia/Macau Asia/Makassar
      Asia/Manila Asia/Shanghai Asia/Singapore Asia/Taipei Asia/Ujung_Pandang Asia/Ulaanbaatar
      Asia/Ulan_Bator Australia/Perth Australia/West Etc/GMT-8 Hongkong PRC ROC Singapore
      """)
    add(TimeZoneRules(offset: 25200), """
      Antarctica/Davis Asia/Bangkok Asia/Barnaul Asia/Ho_Chi_Minh Asia/Hovd Asia/Jakarta
      Asia/Krasnoyarsk Asia/Novokuznetsk Asia/Novosibirsk Asia/Phnom_Penh Asia/Pontianak Asia/Saigon
      Asia/Tomsk Asia/Vientiane Etc/GMT-7 Indian/Christmas
      """)
    add(TimeZoneRules(offset: 36000), """
      Antarctica/DumontDUrville Asia/Ust-Nera Asia/Vladivostok Australia/Brisbane Australia/Lindeman
      Australia/Queensland Etc/GMT-10 Pacific/Chuuk Pacific/Guam Pacific/Port_Moresby Pacific/Saipan
      Pacific/Truk Pacific/Yap
      """)
    add(TimeZoneRules(offset: 39600, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 0, second: -28800, offset: 36000),
      YearlyChange(month: 10, week: 1, weekday: 0, second: -28800, offset: 39600),
    ]), """
      Antarctica/Macquarie Australia/Currie Australia/Hobart Australia/Tasmania
      """)
    add(TimeZoneRules(offset: 18000), """
      Antarctica/Mawson Antarctica/Vostok Asia/Almaty Asia/Aqtau Asia/Aqtobe Asia/Ashgabat
      Asia/Ashkhabad Asia/Atyrau Asia/Dushanbe Asia/Karachi Asia/Oral Asia/Qostanay Asia/Qyzylorda
      Asia/Samarkand Asia/Tashkent Asia/Yekaterinburg Etc/GMT-5 Indian/Kerguelen Indian/Maldives
      """)
    add(TimeZoneRules(offset: 46800, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 0, second: -36000, offset: 43200),
      YearlyChange(month: 9, week: 5, weekday: 0, second: -36000, offset: 46800),
    ]), """
      Antarctica/McMurdo Antarctica/South_Pole NZ Pacific/Auckland
      """)
    add(TimeZoneRules(offset: 0, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: 7200),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: 0),
    ]), """
      Antarctica/Troll
      """)
    add(TimeZoneRules(offset: 43200), """
      Asia/Anadyr Asia/Kamchatka Etc/GMT-12 Kwajalein Pacific/Fiji Pacific/Funafuti
      Pacific/Kwajalein Pacific/Majuro Pacific/Nauru Pacific/Tarawa Pacific/Wake Pacific/Wallis
      """)
    add(TimeZoneRules(offset: 14400), """
      Asia/Baku Asia/Dubai Asia/Muscat Asia/Tbilisi Asia/Yerevan Etc/GMT-4 Europe/Astrakhan
      Europe/Samara Europe/Saratov Europe/Ulyanovsk Indian/Mahe Indian/Mauritius Indian/Reunion
      """)
    add(TimeZoneRules(offset: 10800, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: -7200, offset: 10800),
      YearlyChange(month: 10, week: 5, weekday: 0, second: -10800, offset: 7200),
    ]), """
      Asia/Beirut
      """)
    add(TimeZoneRules(offset: 21600), """
      Asia/Bishkek Asia/Dacca Asia/Dhaka Asia/Kashgar Asia/Omsk Asia/Thimbu Asia/Thimphu Asia/Urumqi
      Etc/GMT-6 Indian/Chagos
      """)
    add(TimeZoneRules(offset: 19800), """
      Asia/Calcutta Asia/Colombo Asia/Kolkata
      """)
    add(TimeZoneRules(offset: 32400), """
      Asia/Chita Asia/Dili Asia/Jayapura Asia/Khandyga Asia/Pyongyang Asia/Seoul Asia/Tokyo
      Asia/Yakutsk Etc/GMT-9 Japan Pacific/Palau ROK
      """)
    add(TimeZoneRules(offset: 7200, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: 10800),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: 7200),
    ]), """
      Asia/Famagusta Europe/Bucharest Europe/Chisinau Europe/Riga Europe/Sofia Europe/Tallinn
      Europe/Tiraspol Europe/Vilnius
      """)
    add(TimeZoneRules(offset: 7200, changes: [
      OffsetChange(at: 1744416000, offset: 10800),
      OffsetChange(at: 1761346800, offset: 7200),
      OffsetChange(at: 1774656000, offset: 10800),
      OffsetChange(at: 1792796400, offset: 7200),
      OffsetChange(at: 1806105600, offset: 10800),
      OffsetChange(at: 1824850800, offset: 7200),
      OffsetChange(at: 1837555200, offset: 10800),
      OffsetChange(at: 1856300400, offset: 7200),
      OffsetChange(at: 1869004800, offset: 10800),
      OffsetChange(at: 1887750000, offset: 7200),
      OffsetChange(at: 1901059200, offset: 10800),
      OffsetChange(at: 1919199600, offset: 7200),
      OffsetChange(at: 1932508800, offset: 10800),
      OffsetChange(at: 1950649200, offset: 7200),
      OffsetChange(at: 1963958400, offset: 10800),
      OffsetChange(at: 1982703600, offset: 7200),
      OffsetChange(at: 1995408000, offset: 10800),
      OffsetChange(at: 2014153200, offset: 7200),
      OffsetChange(at: 2026857600, offset: 10800),
      OffsetChange(at: 2045602800, offset: 7200),
      OffsetChange(at: 2058307200, offset: 10800),
      OffsetChange(at: 2077052400, offset: 7200),
      OffsetChange(at: 2090361600, offset: 10800),
      OffsetChange(at: 2107897200, offset: 7200),
      OffsetChange(at: 2121811200, offset: 10800),
      OffsetChange(at: 2138742000, offset: 7200),
      OffsetChange(at: 2153260800, offset: 10800),
      OffsetChange(at: 2168982000, offset: 7200),
      OffsetChange(at: 2184710400, offset: 10800),
      OffsetChange(at: 2199826800, offset: 7200),
      OffsetChange(at: 2216160000, offset: 10800),
      OffsetChange(at: 2230066800, offset: 7200),
      OffsetChange(at: 2234304000, offset: 10800),
      OffsetChange(at: 2234905200, offset: 7200),
      OffsetChange(at: 2248214400, offset: 10800),
      OffsetChange(at: 2260911600, offset: 7200),
      OffsetChange(at: 2264544000, offset: 10800),
      OffsetChange(at: 2266354800, offset: 7200),
      OffsetChange(at: 2279664000, offset: 10800),
      OffsetChange(at: 2291756400, offset: 7200),
      OffsetChange(at: 2295388800, offset: 10800),
      OffsetChange(at: 2297804400, offset: 7200),
      OffsetChange(at: 2311113600, offset: 10800),
      OffsetChange(at: 2321996400, offset: 7200),
      OffsetChange(at: 2326233600, offset: 10800),
      OffsetChange(at: 2329254000, offset: 7200),
      OffsetChange(at: 2342563200, offset: 10800),
      OffsetChange(at: 2352841200, offset: 7200),
      OffsetChange(at: 2356473600, offset: 10800),
      OffsetChange(at: 2361308400, offset: 7200),
      OffsetChange(at: 2374012800, offset: 10800),
      OffsetChange(at: 2383686000, offset: 7200),
      OffsetChange(at: 2387318400, offset: 10800),
      OffsetChange(at: 2392758000, offset: 7200),
      OffsetChange(at: 2405462400, offset: 10800),
      OffsetChange(at: 2413926000, offset: 7200),
      OffsetChange(at: 2418163200, offset: 10800),
      OffsetChange(at: 2424207600, offset: 7200),
      OffsetChange(at: 2437516800, offset: 10800),
      OffsetChange(at: 2444770800, offset: 7200),
      OffsetChange(at: 2448403200, offset: 10800),
      OffsetChange(at: 2455657200, offset: 7200),
      OffsetChange(at: 2468966400, offset: 10800),
      OffsetChange(at: 2475010800, offset: 7200),
      OffsetChange(at: 2479248000, offset: 10800),
      OffsetChange(at: 2487106800, offset: 7200),
      OffsetChange(at: 2500416000, offset: 10800),
      OffsetChange(at: 2505855600, offset: 7200),
      OffsetChange(at: 2509488000, offset: 10800),
      OffsetChange(at: 2519161200, offset: 7200),
      OffsetChange(at: 2531865600, offset: 10800),
      OffsetChange(at: 2536700400, offset: 7200),
      OffsetChange(at: 2540332800, offset: 10800),
      OffsetChange(at: 2550610800, offset: 7200),
      OffsetChange(at: 2563315200, offset: 10800),
      OffsetChange(at: 2566940400, offset: 7200),
      OffsetChange(at: 2571177600, offset: 10800),
      OffsetChange(at: 2582060400, offset: 7200),
      OffsetChange(at: 2595369600, offset: 10800),
      OffsetChange(at: 2597785200, offset: 7200),
      OffsetChange(at: 2601417600, offset: 10800),
      OffsetChange(at: 2613510000, offset: 7200),
      OffsetChange(at: 2626819200, offset: 10800),
      OffsetChange(at: 2628025200, offset: 7200),
      OffsetChange(at: 2632262400, offset: 10800),
      OffsetChange(at: 2644959600, offset: 7200),
      OffsetChange(at: 2658268800, offset: 10800),
      OffsetChange(at: 2658870000, offset: 7200),
      OffsetChange(at: 2663107200, offset: 10800),
      OffsetChange(at: 2676409200, offset: 7200),
      OffsetChange(at: 2693347200, offset: 10800),
      OffsetChange(at: 2708463600, offset: 7200),
      OffsetChange(at: 2724192000, offset: 10800),
      OffsetChange(at: 2739913200, offset: 7200),
      OffsetChange(at: 2754432000, offset: 10800),
      OffsetChange(at: 2771362800, offset: 7200),
      OffsetChange(at: 2785276800, offset: 10800),
      OffsetChange(at: 2802812400, offset: 7200),
      OffsetChange(at: 2816121600, offset: 10800),
      OffsetChange(at: 2834262000, offset: 7200),
      OffsetChange(at: 2847571200, offset: 10800),
      OffsetChange(at: 2866316400, offset: 7200),
      OffsetChange(at: 2879020800, offset: 10800),
      OffsetChange(at: 2897766000, offset: 7200),
      OffsetChange(at: 2910470400, offset: 10800),
      OffsetChange(at: 2929215600, offset: 7200),
      OffsetChange(at: 2941920000, offset: 10800),
      OffsetChange(at: 2960665200, offset: 7200),
      OffsetChange(at: 2973974400, offset: 10800),
      OffsetChange(at: 2992114800, offset: 7200),
      OffsetChange(at: 3005424000, offset: 10800),
      OffsetChange(at: 3023564400, offset: 7200),
      OffsetChange(at: 3036873600, offset: 10800),
      OffsetChange(at: 3055618800, offset: 7200),
      OffsetChange(at: 3068323200, offset: 10800),
      OffsetChange(at: 3087068400, offset: 7200),
      OffsetChange(at: 3099772800, offset: 10800),
      OffsetChange(at: 3117913200, offset: 7200),
      OffsetChange(at: 3131827200, offset: 10800),
      OffsetChange(at: 3148758000, offset: 7200),
      OffsetChange(at: 3163276800, offset: 10800),
      OffsetChange(at: 3179602800, offset: 7200),
      OffsetChange(at: 3194726400, offset: 10800),
      OffsetChange(at: 3209842800, offset: 7200),
      OffsetChange(at: 3226176000, offset: 10800),
      OffsetChange(at: 3240687600, offset: 7200),
      OffsetChange(at: 3244320000, offset: 10800),
      OffsetChange(at: 3244921200, offset: 7200),
      OffsetChange(at: 3257625600, offset: 10800),
      OffsetChange(at: 3271532400, offset: 7200),
      OffsetChange(at: 3275164800, offset: 10800),
      OffsetChange(at: 3276370800, offset: 7200),
      OffsetChange(at: 3289075200, offset: 10800),
      OffsetChange(at: 3301772400, offset: 7200),
      OffsetChange(at: 3306009600, offset: 10800),
      OffsetChange(at: 3307820400, offset: 7200),
      OffsetChange(at: 3321129600, offset: 10800),
      OffsetChange(at: 3332617200, offset: 7200),
      OffsetChange(at: 3336249600, offset: 10800),
      OffsetChange(at: 3339270000, offset: 7200),
      OffsetChange(at: 3352579200, offset: 10800),
      OffsetChange(at: 3362857200, offset: 7200),
      OffsetChange(at: 3367094400, offset: 10800),
      OffsetChange(at: 3370719600, offset: 7200),
      OffsetChange(at: 3384028800, offset: 10800),
      OffsetChange(at: 3393702000, offset: 7200),
      OffsetChange(at: 3397939200, offset: 10800),
      OffsetChange(at: 3402774000, offset: 7200),
      OffsetChange(at: 3415478400, offset: 10800),
      OffsetChange(at: 3424546800, offset: 7200),
      OffsetChange(at: 3428179200, offset: 10800),
      OffsetChange(at: 3434223600, offset: 7200),
      OffsetChange(at: 3446928000, offset: 10800),
      OffsetChange(at: 3454786800, offset: 7200),
      OffsetChange(at: 3459024000, offset: 10800),
      OffsetChange(at: 3465673200, offset: 7200),
      OffsetChange(at: 3478982400, offset: 10800),
      OffsetChange(at: 3485631600, offset: 7200),
      OffsetChange(at: 3489264000, offset: 10800),
      OffsetChange(at: 3497122800, offset: 7200),
      OffsetChange(at: 3510432000, offset: 10800),
      OffsetChange(at: 3516476400, offset: 7200),
      OffsetChange(at: 3520108800, offset: 10800),
      OffsetChange(at: 3528572400, offset: 7200),
      OffsetChange(at: 3541881600, offset: 10800),
      OffsetChange(at: 3546716400, offset: 7200),
      OffsetChange(at: 3550953600, offset: 10800),
      OffsetChange(at: 3560022000, offset: 7200),
      OffsetChange(at: 3573331200, offset: 10800),
      OffsetChange(at: 3577561200, offset: 7200),
      OffsetChange(at: 3581193600, offset: 10800),
      OffsetChange(at: 3592076400, offset: 7200),
      OffsetChange(at: 3604780800, offset: 10800),
      OffsetChange(at: 3607801200, offset: 7200),
      OffsetChange(at: 3612038400, offset: 10800),
      OffsetChange(at: 3623526000, offset: 7200),
      OffsetChange(at: 3636230400, offset: 10800),
      OffsetChange(at: 3638646000, offset: 7200),
      OffsetChange(at: 3642883200, offset: 10800),
      OffsetChange(at: 3654975600, offset: 7200),
      OffsetChange(at: 3668284800, offset: 10800),
      OffsetChange(at: 3669490800, offset: 7200),
      OffsetChange(at: 3673123200, offset: 10800),
      OffsetChange(at: 3686425200, offset: 7200),
    ], yearly: [
      YearlyChange(month: 3, week: 4, weekday: 4, second: 172800, offset: 10800),
      YearlyChange(month: 10, week: 4, weekday: 4, second: 169200, offset: 7200),
    ]), """
      Asia/Gaza Asia/Hebron
      """)
    add(TimeZoneRules(offset: 10800, yearly: [
      YearlyChange(month: 3, week: 4, weekday: 4, second: 86400, offset: 10800),
      YearlyChange(month: 10, week: 5, weekday: 0, second: -3600, offset: 7200),
    ]), """
      Asia/Jerusalem Asia/Tel_Aviv Israel
      """)
    add(TimeZoneRules(offset: 16200), """
      Asia/Kabul
      """)
    add(TimeZoneRules(offset: 20700), """
      Asia/Kathmandu Asia/Katmandu
      """)
    add(TimeZoneRules(offset: 39600), """
      Asia/Magadan Asia/Sakhalin Asia/Srednekolymsk Etc/GMT-11 Pacific/Bougainville Pacific/Efate
      Pacific/Guadalcanal Pacific/Kosrae Pacific/Noumea Pacific/Pohnpei Pacific/Ponape
      """)
    add(TimeZoneRules(offset: 10800, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: 10800),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: 7200),
    ]), """
      Asia/Nicosia EET Europe/Athens Europe/Helsinki Europe/Kiev Europe/Kyiv Europe/Mariehamn
      Europe/Nicosia Europe/Uzhgorod Europe/Zaporozhye
      """)
    add(TimeZoneRules(offset: 23400), """
      Asia/Rangoon Asia/Yangon Indian/Cocos
      """)
    add(TimeZoneRules(offset: 12600), """
      Asia/Tehran Iran
      """)
    add(TimeZoneRules(offset: 0, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: 0),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: -3600),
    ]), """
      Atlantic/Azores
      """)
    add(TimeZoneRules(offset: 3600, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: 3600),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: 0),
    ]), """
      Atlantic/Canary Atlantic/Faeroe Atlantic/Faroe Atlantic/Madeira Eire Europe/Dublin
      Europe/Lisbon Portugal WET
      """)
    add(TimeZoneRules(offset: -3600), """
      Atlantic/Cape_Verde Etc/GMT+1
      """)
    add(TimeZoneRules(offset: 36000, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 0, second: -28800, offset: 36000),
      YearlyChange(month: 10, week: 1, weekday: 0, second: -28800, offset: 39600),
    ]), """
      Australia/ACT Australia/Canberra Australia/Melbourne Australia/NSW Australia/Sydney
      Australia/Victoria
      """)
    add(TimeZoneRules(offset: 34200, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 0, second: -27000, offset: 34200),
      YearlyChange(month: 10, week: 1, weekday: 0, second: -27000, offset: 37800),
    ]), """
      Australia/Adelaide Australia/Broken_Hill Australia/South Australia/Yancowinna
      """)
    add(TimeZoneRules(offset: 34200), """
      Australia/Darwin Australia/North
      """)
    add(TimeZoneRules(offset: 31500), """
      Australia/Eucla
      """)
    add(TimeZoneRules(offset: 37800, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 0, second: -32400, offset: 37800),
      YearlyChange(month: 10, week: 1, weekday: 0, second: -30600, offset: 39600),
    ]), """
      Australia/LHI Australia/Lord_Howe
      """)
    add(TimeZoneRules(offset: -21600, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 6, second: 97200, offset: -21600),
      YearlyChange(month: 9, week: 1, weekday: 6, second: 100800, offset: -18000),
    ]), """
      Chile/EasterIsland Pacific/Easter
      """)
    add(TimeZoneRules(offset: -36000), """
      Etc/GMT+10 HST Pacific/Honolulu Pacific/Johnston Pacific/Rarotonga Pacific/Tahiti US/Hawaii
      """)
    add(TimeZoneRules(offset: -39600), """
      Etc/GMT+11 Pacific/Midway Pacific/Niue Pacific/Pago_Pago Pacific/Samoa US/Samoa
      """)
    add(TimeZoneRules(offset: -43200), """
      Etc/GMT+12
      """)
    add(TimeZoneRules(offset: -28800), """
      Etc/GMT+8 Pacific/Pitcairn
      """)
    add(TimeZoneRules(offset: -32400), """
      Etc/GMT+9 Pacific/Gambier
      """)
    add(TimeZoneRules(offset: 46800), """
      Etc/GMT-13 Pacific/Apia Pacific/Enderbury Pacific/Fakaofo Pacific/Kanton Pacific/Tongatapu
      """)
    add(TimeZoneRules(offset: 50400), """
      Etc/GMT-14 Pacific/Kiritimati
      """)
    add(TimeZoneRules(offset: 0, yearly: [
      YearlyChange(month: 3, week: 5, weekday: 0, second: 3600, offset: 3600),
      YearlyChange(month: 10, week: 5, weekday: 0, second: 3600, offset: 0),
    ]), """
      Europe/Belfast Europe/Guernsey Europe/Isle_of_Man Europe/Jersey Europe/London GB GB-Eire
      """)
    add(TimeZoneRules(offset: 49500, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 0, second: -36000, offset: 45900),
      YearlyChange(month: 9, week: 5, weekday: 0, second: -36000, offset: 49500),
    ]), """
      NZ-CHAT Pacific/Chatham
      """)
    add(TimeZoneRules(offset: -34200), """
      Pacific/Marquesas
      """)
    add(TimeZoneRules(offset: 39600, yearly: [
      YearlyChange(month: 4, week: 1, weekday: 0, second: -32400, offset: 39600),
      YearlyChange(month: 10, week: 1, weekday: 0, second: -32400, offset: 43200),
    ]), """
      Pacific/Norfolk
      """)
  }
}

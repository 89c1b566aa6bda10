{{/* Refuses a setting that lacks another setting which it needs. Each row has the setting's value, its name, the value
that it needs, and a description of that. */}}
{{- define "pando.requirements" -}}
{{- $tls := .Values.tls -}}
{{- $init := .Values.init | default dict -}}
{{- $hasTls := include "pando.hasTls" . -}}
{{- $backup := .Values.backup -}}
{{- $service := .Values.service -}}
{{- $console := .Values.console | default dict -}}
{{- $ingress := $console.ingress | default dict -}}
{{- $storage := .Values.objectStorage | default dict -}}
{{- $from := (.Values.restore).from | default "" -}}
{{- $s3 := or $backup.url (hasPrefix "s3://" $from) -}}
{{- $ownIssuer := or (ne $tls.certManager.issuer.name "pando-ca") (ne $tls.certManager.issuer.kind "Issuer") -}}
{{- $join := .Values.join | default dict -}}
{{- $joins := include "pando.joins" . -}}
{{- $awaits := include "pando.awaitsTakeOver" . -}}
{{- $missing := list -}}
{{- range list
  (list $init.clusterId "init.clusterId" $init.enabled "init.enabled=true")
  (list $init.enabled "init.enabled" (not (or $tls.existingSecret $tls.certManager.enabled $tls.extraNames)) "the certificate of `pando init`, without tls.existingSecret, tls.certManager or tls.extraNames (`pando init --name` adds names)")
  (list $init.enabled "init.enabled" (not $awaits) "a release that has taken over (join.takeOver), because the other servers do not trust its CA")
  (list $tls.existingSecret "tls.existingSecret" $tls.enabled "tls.enabled=true")
  (list $tls.optional "tls.optional" $hasTls "tls.enabled=true")
  (list (and $tls.optional .Values.zookeeper.enabled (not $init.enabled)) "tls.optional with zookeeper.enabled" ($service.ports).zookeeper "service.ports.zookeeper, such as 7403, or the Service's port would change when TLS is required")
  (list $tls.certManager.enabled "tls.certManager.enabled" $tls.enabled "tls.enabled=true")
  (list $ownIssuer "tls.certManager.issuer" (or $tls.certManager.enabled $tls.existingSecret) "tls.certManager.enabled=true")
  (list $tls.extraNames "tls.extraNames" $tls.enabled "tls.enabled=true")
  (list $tls.extraNames "tls.extraNames" (not $tls.existingSecret) "a certificate of the chart or of cert-manager, not tls.existingSecret")
  (list (.Values.serviceAccount).annotations "serviceAccount.annotations" (.Values.serviceAccount).create "serviceAccount.create=true")
  (list ($service.ports).zookeeper "service.ports.zookeeper" .Values.zookeeper.enabled "zookeeper.enabled=true")
  (list .Values.zookeeper.enabled "service.ports.zookeeper" (ne (include "pando.clientServicePort" .) (include "pando.zookeeperServicePort" .)) "another number than service.ports.client")
  (list .Values.zookeeper.plaintext "zookeeper.plaintext" .Values.zookeeper.enabled "zookeeper.enabled=true")
  (list (and .Values.zookeeper.plaintext (include "pando.requiresTls" .)) "zookeeper.plaintext" (ne (include "pando.zookeeperServicePort" .) "7403") "the port 7403, which service.ports.zookeeper gives to TLS")
  (list $console.tlsSecret "console.tlsSecret" $hasTls "tls.enabled=true")
  (list (or $ingress.className $ingress.tlsSecret $ingress.annotations) "console.ingress" $ingress.enabled "console.ingress.enabled=true")
  (list $ingress.enabled "console.ingress" $console.enabled "console.enabled=true")
  (list $ingress.enabled "console.ingress" $console.hosts "console.hosts")
  (list (and $ingress.enabled .Values.networkPolicy.enabled) "console.ingress" $console.clients "console.clients to admit its controller")
  (list $backup.url "backup.url" $backup.enabled "backup.enabled=true")
  (list (or $backup.keepDaily $backup.keepWeekly $backup.keepMonthly $backup.maxAge) "backup.keepDaily, keepWeekly, keepMonthly or maxAge" $backup.enabled "backup.enabled=true")
  (list $backup.persistence.existingClaim "backup.persistence.existingClaim" $backup.enabled "backup.enabled=true")
  (list $backup.persistence.existingClaim "backup.persistence.existingClaim" (not $backup.url) "an empty backup.url, because backups go to one place")
  (list $s3 "a URL with s3://" $storage.endpoint "objectStorage.endpoint")
  (list $s3 "a URL with s3://" (ne (empty $storage.existingSecret) (empty $storage.workloadIdentity)) "either objectStorage.existingSecret or objectStorage.workloadIdentity=true")
  (list (or $storage.endpoint $storage.region $storage.existingSecret $storage.workloadIdentity) "objectStorage" $s3 "backup.url, or restore.from with s3://")
  (list (or $storage.caSecret $storage.options) "objectStorage.caSecret or options" (or $s3 (hasPrefix "http" $from)) "backup.url, or a URL in restore.from")
  (list $storage.caSecret "objectStorage.caSecret" (not (hasPrefix "http://" ($storage.endpoint | default $from))) "an address with https://")
  (list (or $join.servers $join.from $join.takeOver) "join" $joins "a join.firstId above the ids of the ensemble's servers, such as 4")
  (list $joins "join" (ne (.Values.clusterId | default "unknown") "unknown") "clusterId, which `pando status` shows on a server of the ensemble")
  (list $joins "join" (not $from) "an empty restore.from. To restore a backup, install a release without `join`")
  (list $awaits "join" $join.servers "join.servers")
  (list $awaits "join" (include "pando.adminSecret" .) "admin.existingSecret, or every client of this release could administer the ensemble")
  (list (and $awaits .Values.networkPolicy.enabled) "join" $join.from "join.from to admit the ensemble's servers")
  (list (and $awaits $tls.enabled) "join with tls.enabled" (or $tls.existingSecret $tls.certManager.enabled) "tls.existingSecret or cert-manager, because the ensemble does not trust a CA that the chart creates")
  (list (.Values.restore).above "restore.above" $from "restore.from") -}}
{{- if and (index . 0) (not (index . 2)) -}}
{{- $missing = append $missing (printf "%s needs %s" (index . 1) (index . 3)) -}}
{{- end -}}
{{- end -}}
{{- with $missing }}{{ fail (join "; " .) }}{{ end -}}
{{- end -}}

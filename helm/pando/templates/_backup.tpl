{{/* How old the last backup may get: by default two hours more than a day, a week or a month, whichever covers the schedule. */}}
{{- define "pando.backupMaxAge" -}}
{{- $schedule := trim .Values.backup.schedule -}}
{{- if .Values.backup.maxAge -}}
{{ .Values.backup.maxAge }}
{{- else if regexMatch `^@(hourly|daily|midnight)$|(\s+[*?]){3}$` $schedule -}}
26h
{{- else if regexMatch `^@weekly$|(\s+[*?]){2}\s+\S+$` $schedule -}}
7d2h
{{- else -}}
31d2h
{{- end -}}
{{- end -}}

{{/* Name of the claim that has the backups; empty if they are not on a volume. */}}
{{- define "pando.backupClaim" -}}
{{- if and .Values.backup.enabled (not .Values.backup.url) -}}
{{ .Values.backup.persistence.existingClaim | default (printf "%s-backup" (include "pando.fullname" .)) }}
{{- end -}}
{{- end -}}

{{/* The component whose idle pod has the volume of the backups; empty if there is none (admin.yaml). */}}
{{- define "pando.backupHolder" -}}
{{- if and (.Values.init).enabled (include "pando.backupClaim" .) -}}
{{ .Values.backup.persistence.ownPod | empty | ternary "admin" "backups" }}
{{- end -}}
{{- end -}}

{{/* Schedules a pod that mounts the volume of the backups on the node of the idle pod (pando.backupHolder), because
only one node can attach the volume. */}}
{{- define "pando.backupAffinity" -}}
{{- with include "pando.backupHolder" . -}}
affinity:
  podAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- include "pando.selectorLabels" $ | nindent 12 }}
            app.kubernetes.io/component: {{ . }}
{{- end -}}
{{- end -}}

{{/* The template of a pod that mounts the volume of the backups, and ends. */}}
{{- define "pando.claimingPod" -}}
metadata: {{- include "pando.jobMetadata" (list . "claim") | nindent 2 }}
spec:
  {{- include "pando.jobPod" . | nindent 2 }}
  containers:
    - name: claim
      {{- include "pando.jobContainer" . | nindent 6 }}
      command: [test]
      args: [-d, /var/lib/backup]
      volumeMounts: [{name: backup, mountPath: /var/lib/backup}]
  volumes: [{name: backup, persistentVolumeClaim: {claimName: {{ include "pando.backupClaim" . | quote }}}}]
{{- end -}}

{{/* The specification of a job that saves a backup: (list . OPTIONS). */}}
{{- define "pando.backupJob" -}}
backoffLimit: 2
# The server ends a backup after ten minutes.
activeDeadlineSeconds: 1800
template: {{- include "pando.backupPod" (merge (dict "component" "backup" "script" (printf `exec "$@" backup %s` (last .))) (pick (first .) "Values" "Release" "Chart" "Files")) | nindent 2 }}
{{- end -}}

{{/* The template of a pod that reaches the servers and, unless `withoutBackups` is set, the backups. Its context also has the
`component` and the `script`, in which "$@" runs `pando`. It may have an `endpoint`, further variables in `env`, and a further
`volume` with its `mount`. */}}
{{- define "pando.backupPod" -}}
{{- $url := and (not .withoutBackups) .Values.backup.url -}}
{{- $claim := and (not .withoutBackups) (include "pando.backupClaim" .) -}}
metadata: {{- include "pando.jobMetadata" (list . .component) | nindent 2 }}
spec:
  {{- include "pando.jobPod" . | nindent 2 }}
  {{- with and $claim (include "pando.backupAffinity" .) }}
  {{- . | nindent 2 }}
  {{- end }}
  {{- if $url }}
  initContainers:
    - name: copy-pando
      {{- include "pando.shell" (list . "copy-pando") | nindent 6 }}
      {{- include "pando.jobContainer" . | nindent 6 }}
      env:
        - name: TMPDIR
          value: /var/lib/backup
      volumeMounts:
        - name: backup
          mountPath: /var/lib/backup
  {{- end }}
  containers:
    - name: {{ .component }}
      {{- include ($url | empty | ternary "pando.jobContainer" "pando.rcloneContainer") . | nindent 6 }}
      command: [/bin/sh, -euc]
      args:
        - |
          {{- if $url }}
          set -- "$TMPDIR"/pando/ld-* --library-path "$TMPDIR/pando" "$TMPDIR/pando/pando"
          {{- else }}
          set -- pando
          {{- end }}
          {{- regexReplaceAll "(?m) +$" (.script | trim | nindent 10) "" }}
      env:
        - name: PANDO_ENDPOINTS
          value: {{ .endpoint | default (printf "%s:%s" (include "pando.clientHost" .) (include "pando.clientServicePort" .)) }}
        {{- if $url }}
        - name: TMPDIR
          value: /var/lib/backup
        {{- include "pando.rcloneEnv" . | trim | nindent 8 }}
        {{- end }}
        {{- if or $url $claim }}
        - name: PANDO_BACKUP_TO
          value: {{ $url | empty | ternary "/var/lib/backup" (include "pando.literal" (printf ":s3:%s" (trimPrefix "s3://" (toString $url)))) }}
        {{- range list "keep" "keepDaily" "keepWeekly" "keepMonthly" }}
        - name: PANDO_BACKUP_{{ snakecase . | upper }}
          value: {{ get $.Values.backup . | int64 | quote }}
        {{- end }}
        - name: PANDO_BACKUP_MAX_AGE
          value: {{ include "pando.backupMaxAge" . }}
        {{- end }}
        {{- with concat (include "pando.cliEnv" . | fromYamlArray) (.env | default list) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- $mounts := include "pando.cliMounts" . | fromYamlArray }}
      {{- $volumes := include "pando.cliVolumes" . | fromYamlArray }}
      {{- if $url }}
      {{- $mounts = concat $mounts (include "pando.rcloneMounts" . | fromYamlArray) }}
      {{- $volumes = concat $volumes (include "pando.rcloneVolumes" . | fromYamlArray) (list (dict "name" "backup" "emptyDir" dict)) }}
      {{- else if $claim }}
      {{- $volumes = append $volumes (dict "name" "backup" "persistentVolumeClaim" (dict "claimName" $claim)) }}
      {{- end }}
      {{- if or $url $claim }}{{ $mounts = append $mounts (dict "name" "backup" "mountPath" "/var/lib/backup") }}{{ end }}
      {{- if .volume }}{{ $volumes = append $volumes .volume }}{{ $mounts = append $mounts .mount }}{{ end }}
      volumeMounts: {{- $mounts | default list | toYaml | nindent 8 }}
  volumes: {{- $volumes | default list | toYaml | nindent 4 }}
{{- end -}}

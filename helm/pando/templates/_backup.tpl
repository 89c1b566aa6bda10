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

{{/* A container of the backup job that has `pando backup`. An older image lacks that command, but its servers can be backed up
by the chart's own version. */}}
{{- define "pando.backupContainer" -}}
{{- if include "pando.hasOldImage" . -}}
image: {{ printf "%s:%s" .Values.image.repository (.Chart.AppVersion | replace "+" "_") | quote }}
{{ include "pando.smallContainer" . }}
{{- else -}}
{{ include "pando.jobContainer" . }}
{{- end -}}
{{- end -}}

{{/* Refuses a restore that would not take place. */}}
{{- define "pando.restoreGuards" -}}
{{- with $from := (.Values.restore).from -}}
{{- with include "pando.running" $ | fromJson -}}
{{- /* A wrong source can be corrected while no server is ready. */ -}}
{{- $before := dig "metadata" "annotations" "pando/restored-from" "" . -}}
{{- if or (not $before) (and (ne $before (sha256sum $from)) (.status).readyReplicas) -}}
{{- fail "restore.from never replaces the data of an existing release: install a new one" -}}
{{- end -}}
{{- else -}}
{{- range include "pando.serverClaims" $ | default "[]" | fromJsonArray -}}
{{- fail (printf "restore.from needs new volumes, but the claim %s exists: choose another name for the release, or delete its old claims. To use their data, remove restore.from" .) -}}
{{- end -}}
{{- end -}}
{{- if hasPrefix "/" $from -}}
{{- $mounted := false -}}
{{- range $.Values.extraVolumeMounts -}}
{{- $mounted = or $mounted (hasPrefix (printf "%s/" (clean .mountPath)) (printf "%s/" $from)) -}}
{{- end -}}
{{- if not $mounted -}}
{{- fail "restore.from is a path, but none of extraVolumeMounts contains it: mount it, or use pvc://CLAIM/FILE" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

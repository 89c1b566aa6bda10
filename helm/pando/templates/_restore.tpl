{{/* Refuses a restore that would not take place. */}}
{{- define "pando.restoreGuards" -}}
{{- with $from := (.Values.restore).from -}}
{{- $name := include "pando.fullname" $ -}}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace $name -}}
{{- /* A wrong source can be corrected while no server is ready. */ -}}
{{- $before := dig "metadata" "annotations" "pando/restored-from" "" . -}}
{{- if or (not $before) (and (ne $before (sha256sum $from)) (.status).readyReplicas) -}}
{{- fail "restore.from never replaces the data of an existing release: install a new one" -}}
{{- end -}}
{{- else -}}
{{- if regexMatch "^v?0\\.[1-4]\\." ($.Values.image.tag | default "") -}}
{{- fail "restore.from needs an image of 0.5.0 or later: use that, or the chart of the image's version" -}}
{{- end -}}
{{- range $id := untilStep 1 10 1 -}}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $id) -}}
{{- fail (printf "restore.from needs new volumes, but the claim data-%s-%d exists: choose another name for the release, or delete its old claims. To use their data, remove restore.from" $name $id) -}}
{{- end -}}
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
